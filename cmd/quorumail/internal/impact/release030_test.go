package impact

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorumail/quorumail/ops/config"
)

func TestOnlyAnotherServersSendmailIsReported(t *testing.T) {
	for program, want := range map[string]int{"exim4": 1, "quorumail": 0} {
		dir := t.TempDir()
		sendmail := filepath.Join(dir, "sendmail")
		if err := errors.Join(os.WriteFile(filepath.Join(dir, program), nil, 0o755), os.Symlink(program, sendmail)); err != nil {
			t.Fatal(err)
		}
		if got := otherMTA(sendmail)(&reader{Site: Site{Node: new(config.Config)}}); len(got) != want {
			t.Errorf("sendmail is %s: got %q", program, got)
		}
	}
}
