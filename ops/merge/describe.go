package merge

import (
	"fmt"
	gomime "mime"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/mime"
)

// DescribeMessage names a message by its subject, sender and time of arrival.
func DescribeMessage(summary []byte, from string, unixMs int64) string {
	subject := ""
	if s, err := mime.UnmarshalSummary(summary); err == nil {
		subject, _, _ = s.Field("subject")
		if text, err := new(gomime.WordDecoder).DecodeHeader(subject); err == nil {
			subject = text
		}
	}
	return fmt.Sprintf("%.100q from %.100q, %s", strings.TrimSpace(subject), from, time.UnixMilli(unixMs).UTC().Format(time.DateTime))
}
