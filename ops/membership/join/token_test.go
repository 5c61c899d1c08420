package join

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
)

// Tokens and joining.json are read by other versions, so their encodings must not change.
func TestEncodingsAreStable(t *testing.T) {
	pin := strings.Repeat("ab", 32)
	raw := `{"a":["192.0.2.1:7400"],"p":"` + pin + `","s":"secret","d":"example.test","f":true}`
	text := "qm1-" + base64.RawURLEncoding.EncodeToString([]byte(raw))
	token, _, err := ParseToken(text)
	if err != nil || token.Secret != "secret" || !token.FrontEnd {
		t.Fatalf("got %+v, %v", token, err)
	}
	if again, err := token.encode(); err != nil || again != text {
		t.Errorf("encoded as %s, %v", again, err)
	}
	saved, err := json.Marshal(Joiner{Token: text, Invite: token})
	var fields map[string]any
	if err := errors.Join(err, json.Unmarshal(saved, &fields)); err != nil {
		t.Fatal(err)
	}
	if got := slices.Sorted(maps.Keys(fields)); !slices.Equal(got, []string{"identity", "key", "request", "token"}) {
		t.Errorf("joining.json has the fields %v", got)
	}
}

func TestInvalidTokenNamesTheCommand(t *testing.T) {
	if _, _, err := ParseToken("nonsense"); err == nil || !strings.Contains(err.Error(), `"quorumail invite"`) {
		t.Error(err)
	}
}
