package brand

import (
	"bytes"
	"encoding/json"
	"errors"
	"image"
	"image/jpeg"
	"image/png"
	"math/rand/v2"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

func encoded(picture image.Image) []byte {
	var b bytes.Buffer
	_ = png.Encode(&b, picture)
	return b.Bytes()
}

func TestLogoIsEncodedAgainAndFitsARecord(t *testing.T) {
	noise := image.NewNRGBA(image.Rect(0, 0, logoWidth, logoHeight))
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise.Pix)
	var photo bytes.Buffer
	_ = jpeg.Encode(&photo, image.NewGray(image.Rect(0, 0, 500, 500)), nil)
	for want, upload := range map[image.Point][]byte{
		{384, 96}: encoded(noise),
		{96, 96}:  photo.Bytes(),
		{384, 1}:  encoded(image.NewGray(image.Rect(0, 0, 5000, 1))),
		{3, 2}:    append(encoded(image.NewGray(image.Rect(0, 0, 3, 2))), "<script>alert(1)</script>"...),
	} {
		logo, err := convertLogo(upload)
		if err != nil {
			t.Fatal(err)
		}
		size, err := png.DecodeConfig(bytes.NewReader(logo))
		value, _ := json.Marshal(stored{Brand: admin.Brand{Logo: logo}})
		if err != nil || image.Pt(size.Width, size.Height) != want || bytes.Contains(logo, []byte("script")) || len(value) > state.MaxMemoBytes {
			t.Errorf("want %v; got %+v, %v in a record of %d bytes", want, size, err, len(value))
		}
	}
}

func TestHostileLogoIsRefused(t *testing.T) {
	small := encoded(image.NewGray(image.Rect(0, 0, 30, 30)))
	for name, c := range map[string]struct {
		upload []byte
		want   error
	}{
		"SVG":         {[]byte(`<svg xmlns="http://www.w3.org/2000/svg" onload="alert(1)"/>`), store.ErrInvalid},
		"empty":       {nil, store.ErrInvalid},
		"truncated":   {small[:40], store.ErrInvalid},
		"long":        {append(small, make([]byte, admin.MaxLogoBytes)...), store.ErrTooLarge},
		"many pixels": {[]byte("GIF89a\xff\xff\xff\xff\x00\x00\x00"), store.ErrTooLarge},
	} {
		if _, err := convertLogo(c.upload); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}
