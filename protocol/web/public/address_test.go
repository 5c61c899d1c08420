package public

import (
	"net/netip"
	"strings"
	"testing"
)

func TestWhichAddressesArePublic(t *testing.T) {
	own := prefixes("11.1.1.7/24", "2a00:1::5/64")
	for want, list := range map[bool]string{
		true: `11.0.0.1 11.1.2.1 100.63.255.255 100.128.0.0 172.15.255.255 172.32.0.0 223.255.255.1 2a00:2::1 ::ffff:11.0.0.1 64:ff9b::11.0.0.1`,
		false: `0.0.0.0 0.1.2.3 127.0.0.1 127.255.0.9 10.1.2.3 172.16.0.1 172.31.255.255 192.168.1.1 169.254.1.1 100.64.0.0 100.127.255.255
			192.0.0.8 198.19.0.1 224.0.0.1 255.255.255.255 :: ::1 fe80::1 fe80::1%eth0 2a00:2::1%eth0 fec0::1 fd00::1 ff02::1 100::1
			::ffff:127.0.0.1 ::ffff:10.0.0.1 ::127.0.0.1 ::ffff:0:10.0.0.1 64:ff9b::127.0.0.1 64:ff9b::10.0.0.1 64:ff9b:1::11.0.0.1 2002:a00:1:: 2001::1
			11.1.1.7 11.1.1.200 ::ffff:11.1.1.7 64:ff9b::11.1.1.7 2a00:1::99`,
	} {
		for text := range strings.FieldsSeq(list) {
			if isPublic(netip.MustParseAddr(text), own) != want {
				t.Errorf("%s: want %v", text, want)
			}
		}
	}
}
