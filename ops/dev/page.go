package dev

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"path/filepath"
	"time"

	"github.com/quorumail/quorumail/ops/config"
)

// servePage stands in for the one name that leads to all nodes of a real site, and returns its URL. It shows one certificate whichever node answers,
// because a browser that was told to accept one node's would refuse the next one's.
func (l *layout) servePage(nodes []Node) (url string, stop func(), err error) {
	cfg, err := config.Load(l.configPath(nodes[0].Name))
	if err != nil {
		return "", nil, err
	}
	certificate, err := tls.LoadX509KeyPair(cmp.Or(cfg.TLS.Cert, filepath.Join(cfg.DataDir, "tls.crt")), cmp.Or(cfg.TLS.Key, filepath.Join(cfg.DataDir, "tls.key")))
	if err != nil {
		return "", nil, fmt.Errorf("read the certificate for webmail: %w", err)
	}
	port, err := l.listenForPage()
	if err != nil {
		return "", nil, err
	}
	quiet := log.New(io.Discard, "", 0) // nodes die here on purpose
	server := &http.Server{TLSConfig: &tls.Config{Certificates: []tls.Certificate{certificate}}, ReadHeaderTimeout: 10 * time.Second, ErrorLog: quiet,
		Handler: &httputil.ReverseProxy{Transport: toLivingNode(nodes), ErrorLog: quiet,
			Rewrite: func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "https", "localhost" },
			ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) {
				http.Error(w, "no node is reachable", http.StatusServiceUnavailable)
			}}}
	served := make(chan error)
	go func() { served <- server.ServeTLS(port, "", "") }()
	return fmt.Sprintf("https://localhost:%d/", l.PagePort), func() { _ = server.Close(); <-served }, nil
}

// listenForPage keeps to the port of the last run while that is free, for the sake of bookmarks.
func (l *layout) listenForPage() (net.Listener, error) {
	port, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", l.PagePort))
	if err != nil {
		port, err = net.Listen("tcp", "127.0.0.1:0")
	}
	if err != nil {
		return nil, fmt.Errorf("listen for webmail connections: %w", err)
	}
	l.PagePort = port.Addr().(*net.TCPAddr).Port
	if err := l.save(); err != nil {
		_ = port.Close() // nobody has come yet
		return nil, err
	}
	return port, nil
}

// toLivingNode connects to the first node that answers. The leader comes first, since the guide says to kill that one.
func toLivingNode(nodes []Node) *http.Transport {
	var addresses []string
	for _, n := range nodes {
		if n.Leader {
			addresses = append([]string{n.HTTPS}, addresses...)
		} else {
			addresses = append(addresses, n.HTTPS)
		}
	}
	// These are our own processes on this machine, and may have been given any certificate.
	dialer := &tls.Dialer{NetDialer: &net.Dialer{Timeout: 2 * time.Second}, Config: &tls.Config{InsecureSkipVerify: true}}
	return &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: 4, IdleConnTimeout: 10 * time.Second,
		DialTLSContext: func(ctx context.Context, _, _ string) (c net.Conn, err error) {
			for _, address := range addresses {
				if c, err = dialer.DialContext(ctx, "tcp", address); err == nil {
					break
				}
			}
			return c, err
		}}
}
