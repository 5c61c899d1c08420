package doctext

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

// Limits for one document.
const (
	maxDocumentBytes = 48 << 20
	maxMemoryBytes   = 256 << 20
	maxCPUTime       = 5 * time.Second
	// maxWallTime is only reached on an overloaded machine, because the parsers never wait.
	maxWallTime = time.Minute
)

// Limits for one call of Extract.
const (
	// MaxTextBytes is about 200 pages.
	MaxTextBytes = 512 << 10
	// MaxDocuments is how many documents are read.
	MaxDocuments = 20
	// maxTotalCPUTime ends the call after the document during which it is reached.
	maxTotalCPUTime = 10 * time.Second
)

// WorkerArgument is the only argument of a process that must call Main.
const WorkerArgument = "extract-document-text"

var (
	extensions = strings.Fields(".pdf .doc .dot .docx .docm .dotx .xls .xlsx .xlsm .xltx .ppt .pps .pptx .pptm .ppsx .odt .ods .odp .odg")
	subtypes   = []string{"pdf", "x-pdf", "msword", "vnd.ms-word", "vnd.ms-excel", "vnd.ms-powerpoint",
		"vnd.openxmlformats-officedocument.", "vnd.oasis.opendocument."}
)

// IsDocument reports whether a file claims a supported format, by its MIME subtype or its name.
func IsDocument(subtype, name string) bool {
	return slices.Contains(extensions, strings.ToLower(path.Ext(strings.TrimSpace(name)))) ||
		slices.ContainsFunc(subtypes, func(prefix string) bool { return strings.HasPrefix(subtype, prefix) })
}

// Extractor starts the running binary as a worker. That binary must call Main if it is started
// with WorkerArgument. Concurrent calls use separate workers, so the caller bounds their number.
type Extractor struct {
	wallTime time.Duration // replaces maxWallTime in tests
}

// Extract returns the text of each document, with single spaces between words, until a limit is
// reached. A document that is damaged or too demanding yields some or none of its text, and no
// error. An error means that another attempt may succeed.
func (e Extractor) Extract(ctx context.Context, documents []io.Reader) ([]string, error) {
	var texts []string
	bytesLeft, cpuLeft := MaxTextBytes, maxTotalCPUTime
	for _, document := range documents[:min(len(documents), MaxDocuments)] {
		text, cpu, err := e.runWorker(ctx, document, bytesLeft)
		if err != nil {
			return nil, fmt.Errorf("extract the text of a document: %w", err)
		}
		bytesLeft, cpuLeft = bytesLeft-len(text), cpuLeft-cpu
		if !utf8.ValidString(text) { // much faster than the repair
			text = strings.ToValidUTF8(text, "")
		}
		if texts = append(texts, text); bytesLeft <= 0 || cpuLeft <= 0 {
			break
		}
	}
	return texts, nil
}

// runWorker returns up to maxBytes of a document's text, and the CPU time that the worker used.
func (e Extractor) runWorker(ctx context.Context, document io.Reader, maxBytes int) (string, time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(e.wallTime, maxWallTime))
	defer cancel()
	if err := ctx.Err(); err != nil {
		return "", 0, err
	}
	p, err := workers.take()
	if err != nil {
		return "", 0, err
	}
	before := p.cpu
	text, err := p.extract(ctx, document, maxBytes)
	used := p.cpu - before
	workers.put(p)
	return text, used, err
}
