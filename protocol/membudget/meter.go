package membudget

import "errors"

// meterStep is how much a Meter reserves at least, so that small pieces rarely take the budget's lock.
const meterStep = 16 << 10

// Meter charges a lease for output as it is produced. It is for output that the size of the input does
// not bound, because a part of the input is copied many times. It is for one goroutine.
type Meter struct {
	lease              *Lease
	what               string
	usedBytes, granted int64
}

// Meter returns an empty Meter of the lease. what names the output in errors, as in "the exported calendar".
func (l *Lease) Meter(what string) *Meter { return &Meter{lease: l, what: what} }

// Add charges n more bytes, and waits as Lease.Grow does. Its errors match ErrBusy or ErrTooLarge.
func (m *Meter) Add(n int64) error {
	if missing := m.usedBytes + n - m.granted; missing > 0 {
		missing = max(missing, meterStep)
		if err := m.lease.Grow(missing); errors.Is(err, ErrTooLarge) {
			return &refusal{m.what + " would take more memory than one request may use", err}
		} else if err != nil {
			return err
		}
		m.granted += missing
	}
	m.usedBytes += n
	return nil
}

// Release gives everything back. The Meter can be used again.
func (m *Meter) Release() {
	m.lease.Shrink(m.granted)
	m.usedBytes, m.granted = 0, 0
}
