package rules

import (
	"io"
	"mime/quotedprintable"
	"strings"
	"testing"
)

func TestLetterGivesTheReasonInEachLanguage(t *testing.T) {
	for script, reasons := range map[string][]string{
		`fileinto "Gone";`: {`Reason:   the folder "Gone" does not exist`, `Lý do:    không có thư mục "Gone"`},
		`include "gone";`:  {`Reason:   include: script "gone" does not exist`, `Lý do:    include: không có tập lệnh "gone"`},
	} {
		r := newRig(t)
		r.put(r.an, "own", script)
		r.deliver(post{})
		var all strings.Builder
		for _, text := range r.texts {
			_, err := io.Copy(&all, quotedprintable.NewReader(strings.NewReader(text)))
			r.must(err)
		}
		for _, reason := range reasons {
			if !strings.Contains(all.String(), reason) {
				t.Errorf("%s is not in\n%s", reason, &all)
			}
		}
	}
}
