package drill

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/textproto"
	"strings"
	"testing"
)

func TestSendIntroducesItselfToAProxiedListener(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	header := make(chan string, 1)
	go func() {
		defer close(header)
		if c, err := l.Accept(); err == nil {
			defer c.Close()
			line, _ := bufio.NewReader(c).ReadString('\n')
			header <- line
			fmt.Fprint(c, "554 no service\r\n")
		}
	}()
	err = Send(t.Context(), l.Addr().String(), []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}, "a@drill.invalid", nil)
	if reply, ok := errors.AsType[*textproto.Error](err); !ok || reply.Code != 554 {
		t.Fatalf("got %v, want the server's reply", err)
	}
	if line := <-header; !strings.HasPrefix(line, "PROXY TCP4 127.0.0.1 127.0.0.1 ") {
		t.Errorf("the first line is %q", line)
	}
}
