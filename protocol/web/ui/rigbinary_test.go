package ui_test

import (
	"context"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/protocol/web/ui"
)

// givenBinary is a build that the tests run instead of building their own. The browser still gets
// the web UI of this source tree, so a change to the UI alone needs no new build.
var givenBinary = os.Getenv("QUORUMAIL_BINARY")

// serverBinary returns the binary for the cluster, and builds it into dir if none is given.
func serverBinary(dir string) (string, error) {
	if givenBinary != "" {
		return givenBinary, nil
	}
	bin := filepath.Join(dir, "quorumail")
	return bin, clustertest.BuildServer(context.Background(), bin)
}

// replaceUIFile replaces a file of the given binary's web UI with that of this source tree. It
// keeps the node's security headers.
func replaceUIFile(response *http.Response) error {
	if givenBinary == "" || response.Request.Method != http.MethodGet {
		return nil
	}
	file := httptest.NewRecorder()
	file.Header()["Content-Security-Policy"] = response.Header["Content-Security-Policy"] // which the UI extends
	ui.Handler().ServeHTTP(file, response.Request)
	if file.Code == http.StatusNotFound {
		return nil
	}
	response.Body.Close()
	response.Header.Del("Content-Length")
	response.Header.Del("Content-Encoding")
	maps.Copy(response.Header, file.Header())
	response.StatusCode, response.Body, response.ContentLength = file.Code, file.Result().Body, -1
	return nil
}
