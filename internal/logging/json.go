package logging

import (
	"context"
	"io"
	"log/slog"
	"slices"
)

// JSONHandler is a slog.JSONHandler that never repeats a top-level key, because log stores reject
// such lines or drop a value. Of several attributes with one key it keeps the last, as most JSON
// parsers would. It renames attributes that collide with slog's own keys.
type JSONHandler struct {
	next  slog.Handler
	attrs []slog.Attr // from WithAttrs; kept here so that a record can override them
}

// NewJSONHandler returns a handler that writes one JSON object per line to w.
func NewJSONHandler(w io.Writer, level slog.Leveler) *JSONHandler {
	return &JSONHandler{next: slog.NewJSONHandler(w, &slog.HandlerOptions{Level: level})}
}

// Enabled implements slog.Handler.
func (h *JSONHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return h.next.Enabled(ctx, level)
}

// Handle implements slog.Handler.
func (h *JSONHandler) Handle(ctx context.Context, r slog.Record) error {
	attrs := append(make([]slog.Attr, 0, len(h.attrs)+r.NumAttrs()), h.attrs...)
	for a := range r.Attrs {
		attrs = merge(attrs, a)
	}
	unique := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	unique.AddAttrs(attrs...)
	return h.next.Handle(ctx, unique)
}

// WithAttrs implements slog.Handler.
func (h *JSONHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &JSONHandler{next: h.next, attrs: merge(slices.Clone(h.attrs), attrs...)}
}

// WithGroup implements slog.Handler.
func (h *JSONHandler) WithGroup(name string) slog.Handler {
	return &JSONHandler{next: h.next.WithAttrs(slices.Clone(h.attrs)).WithGroup(name)}
}

// merge adds attributes to attrs, and overwrites those with the same key.
func merge(attrs []slog.Attr, more ...slog.Attr) []slog.Attr {
	for _, a := range more {
		a.Key = jsonKey(a.Key)
		if i := slices.IndexFunc(attrs, func(b slog.Attr) bool { return b.Key == a.Key }); i >= 0 {
			attrs[i] = a
		} else {
			attrs = append(attrs, a)
		}
	}
	return attrs
}

func jsonKey(key string) string {
	switch key {
	case slog.MessageKey: // by our convention, the queue ID of a mail message
		return "queue_id"
	case slog.TimeKey, slog.LevelKey:
		return key + "_value"
	}
	return key
}
