package imapd

import (
	"context"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
)

// quotaRoot is the one quota root that an account has: its limits are for all of its mailboxes together (RFC 9208 §3.2). Some clients show the name.
const quotaRoot = "User quota"

// getQuota: RFC 9208 §4.1.1.
func (s *session) getQuota(ctx context.Context, cmd *imap.Command) (answer, error) {
	if cmd.Args.(*imap.QuotaArgs).Root != quotaRoot {
		return answer{}, no(imap.CodeNonExistent, "No such quota root")
	}
	if err := s.barrier(ctx); err != nil {
		return answer{}, err
	}
	return answer{}, s.tellView(s.writeQuota)
}

// getQuotaRoot: RFC 9208 §4.1.2. The mailbox need not exist. What another account uses is its own business: its mailboxes have no quota root here.
func (s *session) getQuotaRoot(ctx context.Context, cmd *imap.Command) (answer, error) {
	name := cmd.Args.(*imap.MailboxArgs).Mailbox
	if err := s.barrier(ctx); err != nil {
		return answer{}, err
	}
	return answer{}, s.tellView(func(v View) error {
		p, err := placeOf(v, s.account(), name)
		if err != nil {
			return err
		}
		if p.owner != s.account() {
			if p.mailbox == nil { // as for one that is hidden
				return store.ErrNotFound
			}
			if err := p.check(store.RightRead); err != nil { // RFC 9208 §6
				return err
			}
			s.w.QuotaRoot(name)
			return nil
		}
		s.w.QuotaRoot(name, quotaRoot)
		return s.writeQuota(v)
	})
}

// setQuota: RFC 9208 §4.1.3. QUOTASET is not offered.
func (s *session) setQuota(context.Context, *imap.Command) (answer, error) {
	return answer{}, no(imap.CodeNoPerm, "Only administrators can set quotas")
}

func (s *session) writeQuota(v View) error {
	q, err := v.Quota(s.account())
	if err != nil {
		return err
	}
	var limited []imap.QuotaResource
	if q.MaxBytes > 0 {
		limited = append(limited, imap.QuotaResource{Name: "STORAGE", Usage: kibibytes(q.Bytes), Limit: kibibytes(q.MaxBytes)})
	}
	if q.MaxMessages > 0 {
		limited = append(limited, imap.QuotaResource{Name: "MESSAGE", Usage: uint64(q.Messages), Limit: uint64(q.MaxMessages)})
	}
	s.w.Quota(quotaRoot, limited)
	return nil
}

// kibibytes: RFC 9208 §5.1, "in units of 1024 octets". What was begun counts.
func kibibytes(n int64) uint64 { return (uint64(n) + 1023) / 1024 }
