package jmapd

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	uploadPath = "/jmap/upload/"
	anyType    = "application/octet-stream"
)

// serveUpload is RFC 8620 §6.1.
func (s *Server) serveUpload(w http.ResponseWriter, r *http.Request, u User) error {
	c := s.newCall(u)
	account, err := c.FindAccount(r.Context(), strings.Trim(strings.TrimPrefix(r.URL.Path, uploadPath), "/"))
	if c.closeViews(); err != nil {
		return err
	}
	body, err := readBody(w, r, "maxSizeUpload", c.MaxUploadBytes())
	if err != nil {
		return err
	}
	id, size, err := c.Upload(r.Context(), body)
	if err != nil {
		return err
	}
	// RFC 8620 names no status. Some clients, such as aerc, accept only 200.
	return writeJSON(w, r, http.StatusOK, jmap.Object{"accountId": AccountID(account), "blobId": id, "size": size,
		"type": cmp.Or(r.Header.Get("Content-Type"), anyType)})
}

// MaxUploadBytes bounds one upload.
func (c *Call) MaxUploadBytes() int64 { return c.server.cfg.MaxUploadBytes() }

// Upload makes a blob that the user can name for a day, at every node and in each of his accounts.
func (c *Call) Upload(ctx context.Context, content io.Reader) (id string, sizeBytes int64, err error) {
	return c.UploadFrom(ctx, func(w io.Writer) error {
		_, err := io.Copy(w, content)
		return err
	})
}

// UploadFrom is Upload of what a function writes.
func (c *Call) UploadFrom(ctx context.Context, write func(io.Writer) error) (id string, sizeBytes int64, err error) {
	body, err := c.Store.NewBody()
	if err != nil {
		return "", 0, err
	}
	defer body.Abort() // of no effect once it was added
	if err := write(boundedUpload{body, c.MaxUploadBytes()}); err != nil {
		return "", 0, err
	}
	sizeBytes = body.Size()
	if err := c.roomForUpload(sizeBytes); err != nil {
		return "", 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	res, err := c.Store.AddMessage(ctx, body, &storepb.AddMessage{UploadedBy: uint64(c.User.Account)})
	return jmap.BlobID{Email: res.GetId()}.String(), sizeBytes, err
}

type boundedUpload struct {
	body     *replica.Upload
	maxBytes int64
}

func (b boundedUpload) Write(p []byte) (int, error) {
	if b.body.Size()+int64(len(p)) > b.maxBytes {
		return 0, blobTooLarge(b.maxBytes)
	}
	return b.body.Write(p)
}

func (c *Call) roomForUpload(sizeBytes int64) error {
	v := c.Store.View()
	defer v.Close()
	if fits, err := v.UploadFits(c.User.Account, sizeBytes); err != nil || fits {
		return err
	}
	return store.Errorf(store.ErrOverQuota, "the account has reached its daily upload limit")
}

type copyBlobsArgs struct {
	FromAccountID, AccountID string
	BlobIDs                  []string
}

// copyBlobs is RFC 8620 §6.3.
func copyBlobs(ctx context.Context, c *Call, args *copyBlobsArgs) (_ jmap.Object, err error) {
	if len(args.BlobIDs) > jmap.MaxSet {
		return nil, jmap.Fail("requestTooLarge", "at most %d blobs can be copied at once", jmap.MaxSet)
	}
	if c.Account, err = c.FindAccount(ctx, args.FromAccountID); err != nil {
		if e, ok := errors.AsType[*jmap.MethodError](err); ok {
			e.Type = "fromAccountNotFound"
		}
		return nil, err
	}
	var copied map[string]string
	var notCopied map[string]*jmap.SetError
	for _, id := range args.BlobIDs {
		if newID, err := c.copyBlob(ctx, id); err == nil {
			jmap.Put(&copied, id, newID)
		} else if err := Refused(&notCopied, id, err); err != nil {
			return nil, err
		}
	}
	return jmap.Object{"fromAccountId": args.FromAccountID, "accountId": args.AccountID, "copied": copied, "notCopied": notCopied}, nil
}

func (c *Call) copyBlob(ctx context.Context, id string) (string, error) {
	content, err := c.OpenBlob(ctx, id)
	if err != nil {
		return "", err
	}
	defer content.Close()
	newID, _, err := c.Upload(ctx, content)
	return newID, err
}
