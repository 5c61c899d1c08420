package seaweed

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"time"
)

// server is one process of SeaweedFS.
type server struct {
	weed, dir string
	args      []string
	ports     map[string]int   // by flag
	claims    []net.PacketConn // see claimPort

	process *os.Process
	exited  chan struct{} // nil before the first start
}

// newServer gives each of portFlags a free port. An address of its own would not keep two stores
// apart: SeaweedFS also listens on 127.0.0.1, and names its Unix sockets after its ports.
func newServer(weed, dir string, args []string, portFlags ...string) (*server, error) {
	s := &server{weed: weed, dir: dir, args: append(args, "-dir="+dir, "-ip=127.0.0.1", "-ip.bind=127.0.0.1"), ports: map[string]int{}}
	for _, flag := range portFlags {
		claim, err := claimPort()
		if err != nil {
			s.close()
			return nil, err
		}
		s.claims = append(s.claims, claim)
		s.ports[flag] = claim.LocalAddr().(*net.UDPAddr).Port
		s.args = append(s.args, fmt.Sprintf("-%s=%d", flag, s.ports[flag]))
	}
	return s, os.MkdirAll(dir, 0o700)
}

// claimPort finds a free TCP port and holds the UDP port of that number, so that no other store chooses
// it while the server is down. Outgoing connections use higher ports, and test clusters start at 10000.
func claimPort() (claim net.PacketConn, err error) {
	for range 100 {
		address := fmt.Sprint("127.0.0.1:", 19000+rand.N(1000))
		if claim, err = net.ListenPacket("udp", address); err != nil {
			continue
		}
		var l net.Listener
		if l, err = net.Listen("tcp", address); err == nil {
			return claim, l.Close()
		}
		claim.Close()
	}
	return nil, err
}

// close kills the server and releases its ports.
func (s *server) close() {
	s.kill()
	for _, claim := range s.claims {
		claim.Close()
	}
}

func (s *server) address(flag string) string { return fmt.Sprint("127.0.0.1:", s.ports[flag]) }

func (s *server) logPath() string { return filepath.Join(s.dir, "log") }

func (s *server) start() error {
	log, err := os.OpenFile(s.logPath(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.Command(s.weed, s.args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = s.dir, log, log
	cmd.Env = []string{"HOME=" + s.dir, "TMPDIR=" + s.dir} // none of the user's configuration, keys or proxies
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	started, exited := make(chan error), make(chan struct{})
	go func() {
		defer close(exited)
		runtime.LockOSThread() // Pdeathsig is sent when the thread that started the process ends
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		if started <- err; err == nil {
			_ = cmd.Wait() // await reports an early end
		}
	}()
	if err := <-started; err != nil {
		return fmt.Errorf("start SeaweedFS: %w", err)
	}
	s.process, s.exited = cmd.Process, exited
	return nil
}

// await repeats try until it succeeds, the server has ended, or ctx ends.
func (s *server) await(ctx context.Context, try func() error) error {
	for {
		err := try()
		if err == nil {
			return nil
		}
		select {
		case <-time.After(100 * time.Millisecond):
			continue
		case <-s.exited:
		case <-ctx.Done():
		}
		log, readErr := os.ReadFile(s.logPath())
		return fmt.Errorf("wait for SeaweedFS: %w; the end of its log:\n%s", errors.Join(err, readErr), log[max(0, len(log)-2000):])
	}
}

func (s *server) kill() {
	if s.exited == nil {
		return
	}
	_ = s.process.Kill() // it may have ended already
	<-s.exited
	for flag, service := range map[string]string{"master.port.grpc": "master", "volume.port.grpc": "volume", "filer.port.grpc": "filer", "s3.port.grpc": "s3"} {
		if port, ok := s.ports[flag]; ok {
			_ = os.Remove(fmt.Sprintf("/tmp/seaweedfs-%s-grpc-%d.sock", service, port)) // no flag moves them, and not all versions have them
		}
	}
	s.exited = nil
}
