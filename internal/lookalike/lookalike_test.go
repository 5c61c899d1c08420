package lookalike

import (
	"strings"
	"testing"

	"golang.org/x/net/idna"
)

func TestDomain(t *testing.T) {
	for _, test := range []struct{ genuine, imitations, others string }{
		{
			genuine: "songhong.com.vn",
			imitations: "s0nghong.com.vn songhang.com.vn songhnog.com.vn sonhong.com.vn song-hong.com.vn sônghồng.com.vn sоnghоng.com.vn " +
				"songhong.com songhong.vn mail.songh0ng.com.vn songhong.com.vn.evil.net login.songhong.com.vn-id.net " +
				"songhong-com-vn.net songhongcomvn.net songhong-hr.com it-songhong.net",
			others: "songhong.com.vn hr.songhong.com.vn songlam.com.vn hong.com.vn gmail.com songhong.zendesk.com",
		},
		{genuine: "mail.acme.vn", imitations: "acrne.vn amce.vn acmee.vn acme.com", others: "acme.vn www.acme.vn acne.vn acme-tools.com"},
		{genuine: "fpt.vn", imitations: "fрt.vn fpt.vn.evil.net", others: "fpt.com ftp.vn vnpt.vn"},
		{genuine: "xn--snghng-ixa3922d.vn", imitations: "songhong.vn"},
	} {
		for want, domains := range map[bool]string{true: test.imitations, false: test.others} {
			for domain := range strings.FieldsSeq(domains) {
				ascii, err := idna.ToASCII(domain)
				if got := Domain(ascii, test.genuine); got != want || err != nil {
					t.Errorf("Domain(%s, %s) = %v, %v; want %v", domain, test.genuine, got, err, want)
				}
			}
		}
	}
}

func TestSkeleton(t *testing.T) {
	if len(foreign) != len(latin) {
		t.Fatalf("%d foreign letters stand for %d Latin letters", len(foreign), len(latin))
	}
	for _, text := range []string{"DANG THI HOA", "Ðặng Тhị Ноа", "Đặ\u200bng Th\u202ei Ｈoa", "Dang ThI H0a"} {
		if got, want := Skeleton(text), Skeleton("Đặng Thị Hoa"); got != want {
			t.Errorf("Skeleton(%q) = %q, want %q", text, got, want)
		}
	}
}
