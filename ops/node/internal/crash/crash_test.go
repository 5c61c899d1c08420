package crash

import "testing"

func TestSIGKILLOnlyWhereSystemdRestartsThisProcess(t *testing.T) {
	for properties, want := range map[string]bool{
		"Restart=always\nMainPID=7\nRestartPreventExitStatus=\n":     true,
		"Restart=on-failure\nMainPID=7\nRestartPreventExitStatus=\n": true,
		"Restart=no\nMainPID=7\nRestartPreventExitStatus=\n":         false,
		"Restart=on-success\nMainPID=7\nRestartPreventExitStatus=\n": false,
		"Restart=always\nMainPID=70\nRestartPreventExitStatus=\n":    false,
		"Restart=always\nMainPID=7\nRestartPreventExitStatus=KILL\n": false,
		"": false,
	} {
		if got := restarts(properties, 7); got != want {
			t.Errorf("%q: got %v", properties, got)
		}
	}
}
