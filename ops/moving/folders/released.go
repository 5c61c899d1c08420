package folders

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/ops/moving/internal/takeout"
	"github.com/quorumail/quorumail/protocol/mime"
)

// An import key is made of a folder name and a message's digest. This file reproduces how the first
// release determined both, so that repeating its imports does not duplicate messages. Its rules
// must not be improved.

// isKeyInbox reports whether a folder counts as INBOX in import keys.
func isKeyInbox(name string) bool {
	return slices.Contains([]string{
		"inbox", "posteingang", "hộp thư đến", "boîte de réception", "courrier entrant", "bandeja de entrada", "posta in arrivo",
		"postvak in", "caixa de entrada", "skrzynka odbiorcza", "входящие", "收件箱", "受信トレイ",
	}, strings.ToLower(norm.NFC.String(name)))
}

// releasedFolders returns the folders into which the first release may have put the copy of a
// Takeout message that now goes to folders[i]. That release split labels at every comma, gave roles
// to user labels, and sent messages to Archive whose labels it took for categories.
func releasedFolders(folders []takeout.Folder, i int) (names []string) {
	for piece := range strings.SplitSeq(strings.Join(folders[i].Labels, ","), ",") {
		piece = strings.Trim(strings.TrimSpace(piece), `"`)
		names = append(names, takeout.FolderName(piece), moving.NameOf(moving.UseOf(piece)))
		if strings.Contains(piece, `"`) {
			names = append(names, takeout.FolderName(strings.ReplaceAll(piece, `"`, `""`)))
		}
		if isKeyInbox(piece) {
			names = append(names, inbox)
		}
	}
	for _, label := range folders[i].Labels { // the closing quote of such a label was cut off
		if trimmed := strings.Trim(strings.ReplaceAll(label, `"`, `""`), `"`); trimmed != label {
			names = append(names, takeout.FolderName(trimmed))
		}
	}
	if i == 0 {
		names = append(names, moving.NameOf(moving.UseArchive))
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		return name == "" || slices.ContainsFunc(folders, func(f takeout.Folder) bool { return f.Name == name })
	})
}

var releasedDate = lazy.Regexp(`\b(Mon|Tue|Wed|Thu|Fri|Sat|Sun),? .*\d:\d\d.*\b(19|20)\d\d\b`)

// releasedSpans splits an mbox file as the first release did, and returns the spans by their start.
func releasedSpans(ctx context.Context, f io.ReaderAt, size int64) (map[int64]span, error) {
	l := newLineReader(f, size)
	if !bytes.HasPrefix(bytes.TrimPrefix(l.bytesAt(0, 8), []byte(mark)), fromLine) {
		return nil, nil
	}
	spans := map[int64]span{}
	var last span
	var blank int64
	var mayBegin, undated bool
	for {
		at := l.at
		line, err := l.line()
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		if at == 0 {
			undated = !releasedDate().Match(line)
		} else if err == nil && !(bytes.HasPrefix(line, fromLine) && (mayBegin || bytes.HasPrefix(line, []byte("From - "))) &&
			(undated || releasedDate().Match(line)) && headerLine().Match(l.bytesAt(l.at, 200))) {
			if blank = 0; isBlank(line) {
				blank = l.at - at
			}
			mayBegin = blank > 0
			continue
		} else {
			last.to = at - blank
			spans[last.from] = last
		}
		if err != nil || ctx.Err() != nil {
			return spans, ctx.Err()
		}
		last, blank, mayBegin = span{from: l.at}, 0, false
		if end, ok := releasedLength(l); ok {
			blank, mayBegin, last.counted = l.blankAt(end), true, true
			l.seek(end + blank)
		}
	}
}

// releasedLength returns the end of the message at the reader's position by its Content-Length.
func releasedLength(l *lineReader) (end int64, ok bool) {
	raw := l.bytesAt(l.at, 64<<10)
	header, _, found := bytes.Cut(raw, []byte("\n\n"))
	body := len(header) + 2
	if windows, _, ok := bytes.Cut(raw, []byte("\n\r\n")); ok && len(windows) < len(header) {
		header, body, found = windows, len(windows)+3, true
	}
	fields := mime.ParseHeader(header)
	length, err := strconv.ParseInt(fields.Get("Content-Length"), 10, 64)
	if !found || fields.Get(movedField) != "" || err != nil || length < 0 || length > l.size {
		return 0, false
	}
	end = l.at + int64(body) + length
	next := end + l.blankAt(end)
	return end, next == l.size || next < l.size && bytes.HasPrefix(l.bytesAt(next, len(fromLine)), fromLine)
}
