package join

import (
	"strings"
	"testing"
)

// The administrator of a machine that lost its disk must not be told first to create a new cluster.
func TestStartOnAnEmptyFolderAsksTheRightQuestion(t *testing.T) {
	said := noNodeError("/var/lib/quorumail", "/etc/quorumail/node.toml").Error()
	asked, joins, founds := strings.Index(said, "Was this machine part of a cluster?"), strings.Index(said, "--join TOKEN"), strings.Index(said, "--init")
	if asked < 0 || joins < asked || founds < joins {
		t.Errorf("founding another cluster does not come last:\n%s", said)
	}
}
