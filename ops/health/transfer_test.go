package health

import "testing"

func TestTransferIsReportedInBothLanguages(t *testing.T) {
	for _, c := range []struct {
		transfer     Transfer
		code, en, vi string
	}{
		{Transfer{Phase: PhaseSnapshot, Done: 5 << 20}, "snapshot.loading",
			"n2 is loading a snapshot: 5 MiB so far", "n2 đang tải bản chụp: đã nhận 5 MiB"},
		{Transfer{Phase: PhaseSnapshot, Done: 5 << 20, Total: 20 << 30}, "snapshot.loading",
			"n2 is loading a snapshot: 5 of 20480 MiB", "n2 đang tải bản chụp: 5/20480 MiB"},
		{Transfer{Phase: PhaseSnapshot, Done: 5 << 20, Total: 20 << 30, SecondsLeft: 11_110}, "snapshot.loading",
			"n2 is loading a snapshot: 5 of 20480 MiB, about 3h5m left", "n2 đang tải bản chụp: 5/20480 MiB, còn khoảng 3h5m"},
		{Transfer{Phase: PhaseSnapshot, ShortBytes: 1<<20 + 1}, "snapshot.no-space",
			"n2 is waiting for disk space to load a snapshot: free at least 2 MiB more", "n2 đang chờ có chỗ trống trên đĩa để tải bản chụp: hãy giải phóng thêm ít nhất 2 MiB"},
		{Transfer{Phase: PhaseBodies, Done: 7, Total: 90}, "bodies.missing",
			"n2 is copying message bodies: 7 of 90", "n2 đang sao chép nội dung thư: 7/90"},
		{Transfer{Phase: PhaseBodies, Done: 7, Total: 90, SecondsLeft: 40}, "bodies.missing",
			"n2 is copying message bodies: 7 of 90, about 40s left", "n2 đang sao chép nội dung thư: 7/90, còn khoảng 40s"},
	} {
		found := Node{Name: "n2", Vitals: &Vitals{MissingBodies: 83, Transfer: &c.transfer}}.missingBodies()
		if len(found) != 1 || found[0].Code != c.code || found[0].Problem.EN != c.en || found[0].Problem.VI != c.vi {
			t.Errorf("%+v: %+v, want %s: %q, %q", c.transfer, found, c.code, c.en, c.vi)
		}
	}
}
