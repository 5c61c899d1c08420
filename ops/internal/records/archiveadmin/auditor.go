package archiveadmin

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/spool"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/archive"
	"github.com/quorumail/quorumail/ops/internal/records/mailsearch"
	"github.com/quorumail/quorumail/store"
)

const (
	defaultPageSize = 50
	maxPageSize     = 500

	// streamPiece is how much is sent at once. The caller's role is checked again for each piece.
	streamPiece = 256 << 10
)

// auditorScope returns the caller's scope as an auditor, and counts the request.
func (s *Service) auditorScope(ctx context.Context) admin.Scope {
	caller := admin.CallerOf(ctx)
	s.Metrics.Requests.WithLabelValues(caller.Method).Inc()
	return *cmp.Or(caller.Auditor, &admin.Scope{})
}

func (s *Service) search(ctx context.Context, r admin.MailSearch) (admin.MailPage, error) {
	out := admin.MailPage{Messages: []admin.FoundMail{}}
	if r.Limit < 0 || r.Limit > maxPageSize {
		return out, i18n.Errorf(store.ErrInvalid, "archive.bad-limit", "a page can have 1 to %d messages", maxPageSize)
	}
	page, err := s.Searcher.Search(ctx, mailsearch.Query{MailFilter: r.MailFilter, Scope: s.auditorScope(ctx), From: r.After, Limit: cmp.Or(r.Limit, defaultPageSize)})
	for _, hit := range page.Hits {
		out.Messages = append(out.Messages, hit.FoundMail)
	}
	out.Next = page.Next
	return out, err
}

func (s *Service) readMessage(ctx context.Context, r admin.MailRef) (admin.MailText, error) {
	hit, err := s.Searcher.Find(ctx, s.auditorScope(ctx), r.Ref)
	if err != nil {
		return admin.MailText{}, err
	}
	return s.Searcher.Text(ctx, hit)
}

func (s *Service) download(ctx context.Context, r admin.MailRef, w io.Writer) error {
	hit, err := s.Searcher.Find(ctx, s.auditorScope(ctx), r.Ref)
	if err != nil {
		return err
	}
	body, err := s.Searcher.Open(ctx, hit)
	if err != nil {
		return err
	}
	defer body.Close()
	_, err = io.Copy(w, body)
	return err
}

// export streams a ZIP file. Each page reads a new view, so the last one has the head of the chain
// as it is at the end, with the erasures that happened meanwhile.
func (s *Service) export(ctx context.Context, r admin.MailExport, w io.Writer) error {
	q := mailsearch.Query{MailFilter: r.MailFilter, Scope: s.auditorScope(ctx), Limit: maxPageSize}
	q.WholeChain = q.Scope.Site && reflect.DeepEqual(r.MailFilter, admin.MailFilter{Sources: []string{admin.SourceArchive}})
	key, err := s.signingKey(ctx)
	if err != nil {
		return err
	}
	manifest, out := spool.New(s.SpoolDir, nil), bufio.NewWriterSize(w, streamPiece)
	defer manifest.Close()
	export, err := archive.NewWriter(out, manifest, r.Format, s.Now())
	if err != nil {
		return err
	}
	var page mailsearch.Page
	for more := true; more; more, q.From = page.Next != "", page.Next {
		if page, err = s.Searcher.Search(ctx, q); err != nil {
			return err
		}
		for _, hit := range page.Hits {
			if err := s.exportHit(ctx, export, hit); err != nil {
				return fmt.Errorf("export %s: %w", hit.Ref, err)
			}
		}
	}
	summary := archive.Summary{Auditor: admin.CallerOf(ctx).Name, Domains: q.Scope.Domains, Filter: r.MailFilter, Complete: q.WholeChain,
		Head: archive.SignHead(key, page.Head.Last, page.Head.Hash, s.Now())}
	if err := export.Finish(summary, manifest.NewReader(), key); err != nil {
		return err
	}
	return out.Flush()
}

// exportHit notes a lost body in the manifest. Any other failure may pass, so it ends the export.
func (s *Service) exportHit(ctx context.Context, export *archive.Writer, hit *mailsearch.Hit) error {
	line := archive.Line{Ref: hit.Ref, Account: hit.Account, Folder: hit.Folder, Received: hit.Time, EnvelopeFrom: hit.EnvelopeFrom}
	if hit.Entry != nil {
		if line.Entry = archive.NewEntry(hit.Entry, hit.Previous); len(hit.Entry.Content.GetBodySha256()) == 0 {
			return export.Add(line, nil)
		}
	}
	body, err := s.Searcher.Open(ctx, hit)
	if line.Lost = errors.Is(err, mailsearch.ErrLost); line.Lost {
		return export.Add(line, nil)
	} else if err != nil {
		return err
	}
	defer body.Close()
	return export.Add(line, body)
}
