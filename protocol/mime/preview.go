package mime

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// previewSource is how many raw bytes of a text a preview is made from: HTML often begins with long styles.
const (
	previewSourcePlain = 4 << 10
	previewSourceHTML  = 24 << 10
)

// wrappedPreviewBytes is how much of a message WrappedPreview reads.
const wrappedPreviewBytes = 256 << 10

// WrappedPreview returns the preview of a message whose text is inside a wrapper, and whose Summary
// therefore has none. See Unwrap and Structure.DeclaresWrapper. Its errors are those of raw.
func WrappedPreview(st *Structure, raw io.ReaderAt) (string, error) {
	// A list of messages needs many previews, so only the beginning of each is unwrapped.
	start, err := Summarize(io.NewSectionReader(raw, 0, min(st.Size, wrappedPreviewBytes)))
	if err != nil {
		return "", err
	}
	st, raw, err = Unwrap(start.Structure, raw, UnwrapOptions{})
	if err != nil {
		return "", err
	}
	return previewOf(st.Root, raw), nil
}

// previewOf returns the preview of the first text in p that has one, outside attached messages.
func previewOf(p *Part, raw io.ReaderAt) string {
	for _, child := range p.Parts {
		if preview := previewOf(child, raw); preview != "" {
			return preview
		}
	}
	if p.Type != "text" || p.Subtype != "plain" && p.Subtype != "html" || p.Disposition == "attachment" {
		return ""
	}
	source := make([]byte, min(p.Size(), 4*previewSourceHTML)) // Outlook's HTML has long styles
	n, _ := raw.ReadAt(source, p.BodyStart)                    // what could be read is used
	return makePreview(p, source[:n])
}

// makePreview returns the first PreviewRunes characters of the text that begins with raw, blanks and line ends made one.
func makePreview(p *Part, raw []byte) string {
	source := io.LimitReader(DecodePart(p, bytes.NewReader(raw)), previewSourceHTML)
	var text []byte
	for size := 2 * PreviewRunes; ; size *= 4 { // the beginning is usually enough
		text = slices.Grow(text, size)
		n, err := io.ReadFull(source, text[len(text):][:size])
		text = text[:len(text)+n]
		whole := text
		if err == nil { // the last character may go on
			whole = text[:max(norm.NFC.LastBoundary(text), 0)]
		}
		if preview, full := firstCharacters(whole); full || err != nil {
			return preview
		}
	}
}

// firstCharacters returns the preview of a text, and whether more text would not change it.
func firstCharacters(text []byte) (preview string, full bool) {
	var b strings.Builder
	b.Grow(min(len(text), PreviewRunes))
	n, blank := 0, false
	for _, r := range norm.NFC.String(string(text)) {
		if unicode.IsSpace(r) || unicode.IsControl(r) || r == 0x200B || r == 0x200C || r == 0xFEFF || r == 0x034F || r == 0x00AD {
			blank = true
			continue
		}
		if r == unicode.ReplacementChar {
			continue // the source may be cut inside a character
		}
		if blank && n > 0 {
			b.WriteByte(' ')
			n++
		}
		if n >= PreviewRunes {
			break
		}
		blank = false
		b.WriteRune(r)
		n++
	}
	return strings.TrimSpace(b.String()), n >= PreviewRunes
}
