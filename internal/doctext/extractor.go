package doctext

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"runtime"
	"slices"
	"strings"
	"time"
)

// Limits for one document.
const (
	maxDocumentBytes = 48 << 20
	maxMemoryBytes   = 256 << 20
	maxCPUTime       = 5 * time.Second
	// maxWallTime is only reached on an overloaded machine, because a worker never waits.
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
// with WorkerArgument.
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
		texts = append(texts, strings.ToValidUTF8(text, ""))
		if bytesLeft, cpuLeft = bytesLeft-len(text), cpuLeft-cpu; bytesLeft <= 0 || cpuLeft <= 0 {
			break
		}
	}
	return texts, nil
}

// runWorker returns up to maxBytes of a document's text, and the CPU time that the worker used.
func (e Extractor) runWorker(ctx context.Context, document io.Reader, maxBytes int) (string, time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(e.wallTime, maxWallTime))
	defer cancel()
	binary, err := runningBinary()
	if err != nil {
		return "", 0, err
	}
	input := &recordingReader{Reader: io.LimitReader(document, maxDocumentBytes)}
	worker := exec.CommandContext(ctx, binary, WorkerArgument)
	worker.Args[0], worker.Stdin, worker.Env = os.Args[0], input, []string{"GOMAXPROCS=1", "GOTRACEBACK=none"}
	output, err := worker.StdoutPipe()
	if err != nil {
		return "", 0, err
	}
	if err := worker.Start(); err != nil {
		return "", 0, err
	}
	text, err := io.ReadAll(io.LimitReader(output, int64(maxBytes)))
	if len(text) == maxBytes {
		_ = worker.Process.Kill() // it may have exited already
	}
	_ = worker.Wait() // most failures are the document's fault
	if worker.ProcessState.ExitCode() == exitUnconfined {
		err = errors.New("the worker cannot limit its resources")
	}
	return string(text), worker.ProcessState.UserTime() + worker.ProcessState.SystemTime(), errors.Join(err, input.err, ctx.Err())
}

// runningBinary returns a path that stays valid on Linux when an upgrade replaces the file.
func runningBinary() (string, error) {
	if runtime.GOOS == "linux" {
		return "/proc/self/exe", nil
	}
	return os.Executable()
}

// recordingReader remembers a read error, which exec.Cmd does not tell from a broken pipe.
type recordingReader struct {
	io.Reader
	err error
}

func (r *recordingReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err != nil && err != io.EOF {
		r.err = err
	}
	return n, err
}
