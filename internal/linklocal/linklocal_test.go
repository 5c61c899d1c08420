package linklocal

import "testing"

// The addresses are only classified: nothing is dialed.
func TestLinkLocalAddressesAreRefused(t *testing.T) {
	for address, refused := range map[string]bool{
		"169.254.7.7:80": true, "[::ffff:169.254.7.7]:80": true, "[fe80::1]:443": true, "[fe80::1%eth0]:443": true, "no address": true,
		"127.0.0.1:80": false, "10.0.0.7:80": false, "192.0.2.7:443": false, "[2001:db8::7]:443": false,
	} {
		if err := Refuse("tcp", address, nil); (err != nil) != refused {
			t.Errorf("%s: %v", address, err)
		}
	}
}
