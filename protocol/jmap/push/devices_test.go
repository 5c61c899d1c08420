package push

import (
	"slices"
	"testing"

	"github.com/quorumail/quorumail/store"
)

func TestListingAndRemovingDevices(t *testing.T) {
	s := newSite(t)
	id := s.Call("PushSubscription/set", `{"create": {"s": {"deviceClientId": "phone", "url": "https://push.example.test/secret"}}}`).Text("created/s/id")
	v := s.rig.Store.View()
	defer v.Close()
	account, err := v.AccountByAddress(user)
	if err != nil {
		t.Fatal(err)
	}
	owner := store.AccountID(account.Id)
	if list, err := Devices(v, owner); err != nil || !slices.Equal(list, []Device{{id, "push.example.test"}}) {
		t.Errorf("got %v, %v", list, err)
	}
	for range 2 {
		if err := Unsubscribe(t.Context(), s.rig.Store, owner, id); err != nil {
			t.Fatal(err)
		}
	}
	s.Call("PushSubscription/get", `{}`).Is("list", "[]")
}
