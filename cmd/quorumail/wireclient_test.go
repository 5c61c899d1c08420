package main

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"
)

// wireClient speaks IMAP and looks at no more of the answers than it must, so that what is measured is the server's time.
type wireClient struct {
	net.Conn
	r    *bufio.Reader
	tags int
}

// wireTag begins a tag that no message of a benchmark has at the beginning of a line.
const wireTag = "wire"

func dialWire(address string) (*wireClient, error) {
	nc, err := net.DialTimeout("tcp", address, 30*time.Second)
	if err != nil {
		return nil, err
	}
	return greeted(nc)
}

// greeted reads the greeting.
func greeted(nc net.Conn) (*wireClient, error) {
	c := &wireClient{Conn: nc, r: bufio.NewReaderSize(nc, 256<<10)}
	if _, err := c.r.ReadSlice('\n'); err != nil {
		nc.Close()
		return nil, fmt.Errorf("greeting: %w", err)
	}
	return c, nil
}

// dial connects, with TLS if the address is the one for TLS.
func (r *imapSide) dial() (*wireClient, error) {
	if r.address != r.tlsAddress {
		return dialWire(r.address)
	}
	nc, err := tls.Dial("tcp", r.address, &tls.Config{InsecureSkipVerify: true}) // the servers have test certificates
	if err != nil {
		return nil, err
	}
	return greeted(nc)
}

// login is dial with a login.
func (r *imapSide) login() (*wireClient, error) {
	c, err := r.dial()
	if err != nil {
		return nil, err
	}
	if _, err := c.do(fmt.Sprintf("LOGIN %q %q", r.account.Address, r.account.Password)); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// do sends a command and returns how many bytes were answered before its OK.
func (c *wireClient) do(command string) (int64, error) { return c.answer(command, nil) }

// answer is do, and writes what was answered to w.
func (c *wireClient) answer(command string, w io.Writer) (int64, error) {
	tag := c.send(command)
	return c.await(tag, w)
}

// send sends a command without waiting. An error shows when its answer is awaited.
func (c *wireClient) send(command string) (tag string) {
	c.tags++
	tag = fmt.Sprint(wireTag, c.tags)
	_ = c.SetDeadline(time.Now().Add(5 * time.Minute))
	_, _ = io.WriteString(c, tag+" "+command+"\r\n")
	return tag
}

// await reads until a command's tagged answer. Lines are not told from the contents of literals: no line of a message begins with a tag.
func (c *wireClient) await(tag string, w io.Writer) (n int64, err error) {
	prefix, begins := []byte(tag+" "), true
	for {
		line, err := c.r.ReadSlice('\n')
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return n, err
		}
		if begins && bytes.HasPrefix(line, prefix) {
			if rest := string(line[len(prefix):]); !strings.HasPrefix(rest, "OK") {
				return n, fmt.Errorf("the server answered %q", strings.TrimSpace(rest))
			}
			return n, nil
		}
		begins = err == nil
		n += int64(len(line))
		if w != nil {
			if _, err := w.Write(line); err != nil {
				return n, err
			}
		}
	}
}

// appendMessage appends without waiting for a continuation (RFC 7888).
func (c *wireClient) appendMessage(folder, flags string, msg []byte) error {
	c.tags++
	tag := fmt.Sprint(wireTag, c.tags)
	_ = c.SetDeadline(time.Now().Add(5 * time.Minute))
	b := fmt.Appendf(make([]byte, 0, len(msg)+100), "%s APPEND %s (%s) {%d+}\r\n", tag, folder, flags, len(msg))
	b = append(append(b, msg...), '\r', '\n')
	if _, err := c.Write(b); err != nil {
		return err
	}
	_, err := c.await(tag, nil)
	return err
}
