package main

import (
	"fmt"
	"io"
	"log/slog"

	"github.com/quorumail/quorumail/internal/logging"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node"
	"github.com/quorumail/quorumail/store"
)

// printFinalError reports the error that ends the process. A node that logs JSON reports it as JSON.
func printFinalError(stderr io.Writer, err error) {
	if _, isJSON := slog.Default().Handler().(*logging.JSONHandler); isJSON {
		slog.Error("stopping after a fatal error", "pkg", "node", "err", store.ErrorText(err))
		return
	}
	fmt.Fprintln(stderr, "quorumail:", store.ErrorText(err))
}

// useNodeLog applies the log format of a configuration file to errors that precede node.Serve.
func useNodeLog(path string) {
	if cfg, err := config.Load(path); err == nil {
		slog.SetDefault(node.NewLogger(cfg, new(slog.LevelVar)))
	}
}
