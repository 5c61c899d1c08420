package calendar

import (
	"bytes"
	"testing"
	"time"
)

// checkConsistency checks the first instances of a valid object: they lie in the range from Validate
// in the extreme zones, a query for their start finds them, and so does Index.
func checkConsistency(t *testing.T, o *Object) {
	t.Helper()
	span, err := o.Validate()
	if err != nil {
		return
	}
	for _, floating := range []*time.Location{nil, time.FixedZone("east", 14*3600), time.FixedZone("west", -12*3600)} {
		var list []Instance
		_ = o.Each(Range{}, Options{Floating: floating}, func(in Instance) bool { // an endless rule may use up the budget
			if !in.Local.IsZero() && in.Start.Year() > 1 && in.End.Year() < 9999 {
				list = append(list, in)
			}
			return len(list) < 100
		})
		for _, in := range list {
			if in.Start.Before(span.Start) || !span.End.IsZero() && !in.End.Before(span.End) {
				t.Fatalf("%v to %v is outside %v:\n%s", in.Start, in.End, span, o.Encode())
			}
		}
		if len(list) > 0 {
			checkFound(t, o, list[len(list)-1], floating)
		}
	}
}

func checkFound(t *testing.T, o *Object, want Instance, floating *time.Location) {
	t.Helper()
	found := false
	err := o.Each(Range{want.Start, want.Start.Add(time.Second)}, Options{Floating: floating}, func(in Instance) bool {
		found = in.Start.Equal(want.Start)
		return !found
	})
	if err == nil && !found {
		t.Fatalf("a query misses %v:\n%s", want.Start, o.Encode())
	}
	if x, err := o.Index(); err == nil && floating == nil {
		if in, ok := x.Instance(want.ID); (!ok || !in.Start.Equal(want.Start)) && x.series.err() == nil {
			t.Fatalf("Index has %v, %v for %v at %v:\n%s", in.Start, ok, want.ID, want.Start, o.Encode())
		}
	}
}

func FuzzParseAndExpand(f *testing.F) {
	f.Add([]byte(sample))
	for _, c := range seriesCases {
		f.Add([]byte(file(c.components...)))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		roots, err := ParseAll(raw)
		if err != nil {
			return
		}
		text := roots[0].Encode()
		if again, err := Parse(text); err != nil || !bytes.Equal(again.Encode(), text) || !IsClean(text) {
			t.Fatalf("%q does not survive a round trip: %v", text, err)
		}
		var joiner Joiner
		for _, root := range Split(roots...) {
			joiner.Append(nil, root)
			if o, err := NewObject(root); err == nil {
				checkConsistency(t, o)
				o.ZoneName(o.Main().Time("DTSTART").Zone)
				o.AddZones()
			}
		}
	})
}
