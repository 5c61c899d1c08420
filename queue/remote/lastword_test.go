package remote

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
)

// taker is a server that keeps the messages which came to their end, by DATA or BDAT. As with go-smtp, a chunk that breaks off is as good as a whole one.
func taker(t *testing.T, chunking bool, whole chan<- string, answer func() string) func(net.Conn, *bufio.Reader) {
	return func(conn net.Conn, br *bufio.Reader) {
		fmt.Fprint(conn, "220 hello\r\n")
		chunks := ""
		for {
			line, err := br.ReadString('\n')
			if err != nil {
				return
			}
			switch word, rest, _ := strings.Cut(strings.TrimSpace(line), " "); {
			case word == "EHLO" && chunking:
				fmt.Fprint(conn, "250-hello\r\n"+binaryOffered+"\r\n")
			case word == "BDAT":
				var size int64
				fmt.Sscan(rest, &size)
				text, _ := io.ReadAll(io.LimitReader(br, size))
				if chunks += string(text); !strings.HasSuffix(rest, " LAST") {
					fmt.Fprint(conn, "250 ok\r\n")
					continue
				}
				whole <- chunks
				fmt.Fprint(conn, answer(), "\r\n")
			case word == "DATA":
				fmt.Fprint(conn, "354 go on\r\n")
				var text []byte
				for !bytes.HasSuffix(text, []byte("\r\n.\r\n")) {
					line, err := br.ReadString('\n')
					if err != nil {
						return
					}
					text = append(text, line...)
				}
				whole <- strings.TrimSuffix(string(text), ".\r\n")
				fmt.Fprint(conn, answer(), "\r\n")
			case word == "QUIT":
				return
			default:
				fmt.Fprint(conn, "250 ok\r\n")
			}
		}
	}
}

func ok() string { return "250 ok" }

// textFor is a message that goes by BDAT, or by DATA.
func textFor(chunking bool, text string) string {
	if chunking {
		return signedBinary(text)
	}
	return "Subject: s\r\n\r\n" + text
}

// Whoever does not want the message any more keeps its end back: no server has it whole, and none is asked after the first.
func TestMessageIsKeptBackBeforeItsEnd(t *testing.T) {
	for _, chunking := range []bool{false, true} {
		for _, size := range []int{0, 100, 16 << 10, 100_000} {
			t.Run(fmt.Sprintf("chunking %v, %d bytes", chunking, size), func(t *testing.T) {
				whole := make(chan string, 10)
				addr, next := serve(t, taker(t, chunking, whole, ok)), serve(t, taker(t, chunking, whole, ok))
				c := newClient(t, Config{Hostname: "client.example"})
				msg, rcpts := simple(t, textFor(chunking, strings.Repeat("x\r\n", size/3)))
				asked := 0
				msg.LastWord = func(_ context.Context, accepted []int) (context.Context, error) {
					if asked++; !slices.Equal(accepted, []int{0}) {
						t.Errorf("asked for %v", accepted)
					}
					return nil, errors.New("it is another's")
				}
				r := c.Deliver(t.Context(), oneHost(addr, next), msg, rcpts)[0]
				if asked != 1 || !matches("deferred 0 4.3.2 local delivery was aborted before the end of DATA: it is another's*", shownResult(r)) {
					t.Errorf("asked %d times: %s", asked, shownResult(r))
				}
				msg.LastWord = func(ctx context.Context, _ []int) (context.Context, error) { return ctx, nil }
				if r := c.Deliver(t.Context(), oneHost(addr), msg, rcpts)[0]; r.Status != Delivered {
					t.Error(shownResult(r))
				}
				if len(whole) != 1 {
					t.Errorf("%d messages came whole, want the one that was let go", len(whole))
				}
			})
		}
	}
}

// Once the end was sent, the answer counts, whatever has ended meanwhile here.
func TestAnswerIsAwaitedAfterTheAttemptWasEnded(t *testing.T) {
	for _, chunking := range []bool{false, true} {
		t.Run(fmt.Sprint("chunking ", chunking), func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			whole := make(chan string, 1)
			addr := serve(t, taker(t, chunking, whole, func() string { cancel(); return "250 ok" }))
			c := newClient(t, Config{Hostname: "client.example"})
			msg, rcpts := simple(t, textFor(chunking, "hi\r\n"))
			msg.LastWord = func(context.Context, []int) (context.Context, error) { return t.Context(), nil }
			if r := c.Deliver(ctx, oneHost(addr), msg, rcpts)[0]; r.Status != Delivered {
				t.Error(shownResult(r))
			}
		})
	}
}
