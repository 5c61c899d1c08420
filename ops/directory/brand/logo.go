package brand

import (
	"bytes"
	"image"
	"image/color"
	"image/gif"
	"image/jpeg"
	"image/png"
	"io"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

const (
	// maxPixels bounds the memory for decoding: a small file can declare a huge image.
	maxPixels = 4 << 20
	// maxScans bounds the time: each scan of a progressive JPEG passes over the whole image.
	maxScans = 100

	// A stored logo is sharp on dense screens, and fits into a record even if it does not compress.
	logoWidth, logoHeight = 384, 96
)

var errNotAnImage = i18n.Errorf(store.ErrInvalid, "brand.not-an-image", "the logo must be a valid PNG, JPEG or GIF image; convert other formats, such as SVG, to PNG")

type decoder struct {
	size   func(io.Reader) (image.Config, error)
	pixels func(io.Reader) (image.Image, error)
}

// decoderFor goes by the content. image.Decode would also accept any format that another package registers.
func decoderFor(upload []byte) (_ decoder, ok bool) {
	switch {
	case bytes.HasPrefix(upload, []byte("\x89PNG")):
		return decoder{png.DecodeConfig, png.Decode}, true
	case bytes.HasPrefix(upload, []byte("GIF8")):
		return decoder{gif.DecodeConfig, gif.Decode}, true
	case bytes.HasPrefix(upload, []byte("\xff\xd8")):
		return decoder{jpeg.DecodeConfig, jpeg.Decode}, bytes.Count(upload, []byte("\xff\xda")) <= maxScans
	}
	return decoder{}, false
}

// convertLogo returns a new PNG with the pixels of an uploaded image.
func convertLogo(upload []byte) ([]byte, error) {
	decode, ok := decoderFor(upload)
	if !ok {
		return nil, errNotAnImage
	}
	size, err := decode.size(bytes.NewReader(upload))
	switch {
	case len(upload) > admin.MaxLogoBytes || int64(size.Width)*int64(size.Height) > maxPixels:
		return nil, i18n.Errorf(store.ErrTooLarge, "brand.logo-too-large", "the logo is too large: the limits are %d KiB and %d megapixels", admin.MaxLogoBytes>>10, maxPixels>>20)
	case err != nil:
		return nil, errNotAnImage
	}
	picture, err := decode.pixels(bytes.NewReader(upload))
	if err != nil || picture.Bounds().Empty() {
		return nil, errNotAnImage
	}
	var out bytes.Buffer
	err = png.Encode(&out, shrink(picture))
	return out.Bytes(), err
}

// shrink scales a picture down to the size of a logo, keeping its proportions.
func shrink(picture image.Image) image.Image {
	from := picture.Bounds()
	scale := min(1, logoWidth/float64(from.Dx()), logoHeight/float64(from.Dy()))
	if _, exact := picture.(*image.NRGBA); exact && scale == 1 {
		return picture // averaging rounds translucent pixels, so an exported logo would change with each import
	}
	width, height := max(1, int(float64(from.Dx())*scale+0.5)), max(1, int(float64(from.Dy())*scale+0.5))
	out := image.NewNRGBA(image.Rect(0, 0, width, height))
	for y := range height {
		for x := range width {
			area := image.Rect(x*from.Dx()/width, y*from.Dy()/height, (x+1)*from.Dx()/width, (y+1)*from.Dy()/height)
			out.Set(x, y, average(picture, area.Add(from.Min)))
		}
	}
	return out
}

func average(picture image.Image, area image.Rectangle) color.Color {
	var red, green, blue, alpha uint64
	for y := area.Min.Y; y < area.Max.Y; y++ {
		for x := area.Min.X; x < area.Max.X; x++ {
			r, g, b, a := picture.At(x, y).RGBA()
			red, green, blue, alpha = red+uint64(r), green+uint64(g), blue+uint64(b), alpha+uint64(a)
		}
	}
	n := uint64(area.Dx() * area.Dy())
	return color.RGBA64{R: uint16(red / n), G: uint16(green / n), B: uint16(blue / n), A: uint16(alpha / n)}
}
