package contacts

import (
	"context"
	"encoding/base64"
	"errors"
	"net/http"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/store"
)

// maxMediaBytes is what fits into a card in base64, with room for the rest.
const maxMediaBytes = 180 << 10

// embedMedia puts the blobs that a card names into it as data: URIs, since uploads expire. They are given back so too, where RFC 9610 §3 would
// rather have a blobId.
func embedMedia(ctx context.Context, c *jmapd.Call, card jmap.Object) error {
	room := int64(maxMediaBytes)
	for _, item := range items(card["media"]) {
		media := object(item)
		if media["blobId"] == nil && media["uri"] != nil {
			continue
		}
		content, err := c.ReadBlob(ctx, text(media["blobId"]), room)
		mediaType, _, _ := strings.Cut(http.DetectContentType(content), ";")
		switch {
		case errors.Is(err, store.ErrNotFound):
			return jmap.InvalidProperty("media", "each entry needs a uri or the blobId of an existing blob")
		case errors.Is(err, store.ErrTooLarge):
			return jmap.Refuse("tooLarge", "the media of a card cannot exceed %d bytes in total", maxMediaBytes)
		case err != nil:
			return err
		case media["kind"] == "photo" && !strings.HasPrefix(mediaType, "image/"): // RFC 9610 §3.5
			return jmap.InvalidProperty("media", "a photo must be an image, not %s", mediaType)
		}
		room -= int64(len(content))
		delete(media, "blobId")
		media["mediaType"], media["uri"] = mediaType, "data:"+mediaType+";base64,"+base64.StdEncoding.EncodeToString(content)
	}
	return nil
}
