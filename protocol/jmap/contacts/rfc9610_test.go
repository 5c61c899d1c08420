package contacts

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/protocol/jmap/records"
	"github.com/quorumail/quorumail/store"
)

const user = "an@example.com"

func client(t *testing.T) *jmaptest.Client { return jmaptest.New(t).Serve(Module()).Client(user) }

func addBook(c *jmaptest.Client) string {
	return c.Call("AddressBook/set", `{"create":{"k":{"name":"Khách hàng"}}}`).Text("created/k/id")
}

// create makes a card in the first book, unless the properties name others.
func create(c *jmaptest.Client, properties string, values ...any) jmaptest.Value {
	if !strings.Contains(properties, "addressBookIds") {
		properties += `,"addressBookIds":{"Rpersonal":true}`
	}
	return c.Call("ContactCard/set", `{"create":{"k":{`+properties+`}}}`, values...)
}

// §2.1, §2.2
func TestBooksGetAndChanges(t *testing.T) {
	c := client(t)
	before := c.Call("AddressBook/get", `{}`).Is("list", `[{"id":"Rpersonal","name":"Personal","description":null,"sortOrder":0,"isDefault":true,
		"isSubscribed":true,"shareWith":null,"myRights":{"mayRead":true,"mayWrite":true,"mayShare":false,"mayDelete":false}}]`).Text("state")
	id := addBook(c)
	c.Call("AddressBook/set", `{"update":{"Rpersonal":{"name":"Riêng"}}}`)
	c.Call("AddressBook/changes", `{"sinceState":$1}`, before).Is("created", `[$1]`, id).Is("updated", `["Rpersonal"]`)
	c.Call("AddressBook/get", `{"ids":[$1,"x"]}`, id).Is("list/*/isDefault", `[false]`).Is("notFound", `["x"]`)
	c.Fails("cannotCalculateChanges", "AddressBook/changes", `{"sinceState":"x"}`)
	c.Call("AddressBook/get", `{"ids":[$1],"properties":["colour"]}`, id).Is("list", `[{"id":$1}]`, id)
}

// §2, §2.3
func TestBookRefusals(t *testing.T) {
	c := client(t)
	for property, values := range map[string][]any{"name": {"", nil, strings.Repeat("ệ", 86)}, "description": {1}, "sortOrder": {-1, 0.5, int64(1) << 31, "1"},
		"isSubscribed": {"yes"}, "isDefault": {false}, "myRights": {nil}, "colour": {"red"}} {
		for _, value := range values {
			c.Call("AddressBook/set", `{"update":{"Rpersonal":{$1:$2}}}`, property, value).Is("notUpdated/Rpersonal/properties", `[$1]`, property)
		}
	}
	c.Call("AddressBook/set", `{"create":{"k":{"name":"x","shareWith":{"p":{}}}},"destroy":["Rpersonal","x"]}`).
		Is("notCreated/k/type", `"forbidden"`).Is("notDestroyed/Rpersonal/type", `"forbidden"`).Is("notDestroyed/x/type", `"notFound"`)
}

// §2.3
func TestOneBookIsTheDefault(t *testing.T) {
	c := client(t)
	id := c.Call("AddressBook/set", `{"create":{"k":{"name":"x"}},"onSuccessSetIsDefault":"#k"}`).
		Is("created/k/isDefault", `true`).Is("updated", `{"Rpersonal":{"isDefault":false}}`).Text("created/k/id")
	c.Call("AddressBook/set", `{"onSuccessSetIsDefault":"unknown"}`).Is("updated", `null`)
	c.Call("AddressBook/set", `{"destroy":["x"],"onSuccessSetIsDefault":"Rpersonal"}`).Is("updated", `null`)
	c.Call("AddressBook/get", `{"ids":["Rpersonal",$1]}`, id).Is("list/*/isDefault", `[false,true]`)
	c.Call("AddressBook/set", `{"destroy":[$1]}`, id).Is("updated", `{"Rpersonal":{"isDefault":true}}`)
}

// §2.3, with more cards than one command takes.
func TestDestroyingABookWithContents(t *testing.T) {
	c := client(t)
	book, many := addBook(c), jmap.Object{}
	for i := range jmap.MaxSet {
		many[fmt.Sprint("k", i)] = jmap.Object{"addressBookIds": jmap.Object{book: true}}
	}
	c.Call("ContactCard/set", `{"create":$1}`, many)
	create(c, `"addressBookIds":{$1:true,"Rpersonal":true}`, book)
	c.Call("AddressBook/set", `{"destroy":[$1]}`, book).Is("notDestroyed/"+book+"/type", `"addressBookHasContents"`)
	c.Fails("stateMismatch", "AddressBook/set", `{"destroy":[$1],"onDestroyRemoveContents":true,"ifInState":"x"}`, book)
	c.Fails("requestTooLarge", "ContactCard/get", `{}`)
	c.Call("AddressBook/set", `{"destroy":[$1,"Rpersonal"],"onDestroyRemoveContents":true}`, book).Is("destroyed", `[$1]`, book)
	c.Call("ContactCard/get", `{}`).Is("list/*/addressBookIds", `[{"Rpersonal":true}]`)
}

func TestChangesOfBooksAndCardsExcludeEachOther(t *testing.T) {
	rig := jmaptest.New(t).Serve(Module())
	c := rig.Client(user)
	for table, changeOther := range map[*records.Type]func(){cardType(): func() { addBook(c) }, bookType(): func() { create(c, `"uid":"u"`) }} {
		v := rig.Store.View()
		defer v.Close()
		late, err := table.Begin(v, rig.Account(user))
		if err = errors.Join(err, excludeOthers(v, late, rig.Account(user)), late.Put("Rlate", jmap.Object{})); err != nil {
			t.Fatal(err)
		}
		changeOther()
		if _, err := late.Commit(t.Context(), rig.Store); !errors.Is(err, store.ErrConflict) {
			t.Errorf("a change of %s that did not see one of the other table: %v", table.Kind, err)
		}
	}
}

// §3.1, §3.2, §3.4, §3.5
func TestLifeOfACard(t *testing.T) {
	c := client(t)
	made := c.Calls(`[["AddressBook/set",{"accountId":$1,"create":{"b":{"name":"x"}}},"0"],["ContactCard/set",{"accountId":$1,
		"create":{"k":{"addressBookIds":{"#b":true},"name":{"full":"An"},"updated":"2020-01-01T00:00:00Z","example.com:x":[1]}}},"1"]]`, c.AccountID)
	id, state := made.Is("1/1/created/k/@type", `"Card"`).Text("1/1/created/k/id"), made.Text("1/1/newState")
	if updated := c.Call("ContactCard/set", `{"update":{$1:{"name/full":"Ân"}}}`, id).Text("updated/" + id + "/updated"); updated < "2021" {
		t.Errorf("updated at %s", updated)
	}
	c.Call("ContactCard/get", `{"properties":["name","example.com:x","addressBookIds"]}`).
		Is("list", `[{"id":$1,"name":{"full":"Ân"},"example.com:x":[1],"addressBookIds":{$2:true}}]`, id, made.Text("0/1/created/b/id"))
	c.Call("ContactCard/changes", `{"sinceState":$1}`, state).Is("updated", `[$1]`, id)
	c.Call("ContactCard/queryChanges", `{"sinceQueryState":$1}`, state).Is("removed", `[$1]`, id).Is("added", `[{"id":$1,"index":0}]`, id)
	c.Fails("tooManyChanges", "ContactCard/queryChanges", `{"sinceQueryState":$1,"maxChanges":1}`, state)
	c.Fails("stateMismatch", "ContactCard/set", `{"ifInState":$1}`, state)
	c.Call("ContactCard/set", `{"update":{$1:{"emails/a/address":"x"}},"destroy":[$1]}`, id).Is("notUpdated/"+id+"/type", `"invalidPatch"`)
	c.Call("ContactCard/changes", `{"sinceState":$1}`, state).Is("destroyed", `[$1]`, id)
}

// §3, and RFC 9553 §2
func TestCardRefusals(t *testing.T) {
	c := client(t)
	for _, property := range []string{`"addressBookIds":{}`, `"addressBookIds":{"x":true}`, `"addressBookIds":{"Rpersonal":false}`, `"id":"x"`, `"uid":[]`,
		`"@type":{}`, `"version":"9"`, `"updated":{}`, `"created":"2027-01-01T00:00:00+07:00"`, `"name":"An"`, `"name":{"full":1}`, `"emails":[]`,
		`"name":{"components":[{"kind":"given"}]}`, `"emails":{"a":{}}`, `"members":{"u":true}`, `"media":{"a":{"kind":"photo","blobId":"x"}}`} {
		create(c, property).Is("notCreated/k/properties", `[$1]`, strings.Split(property, `"`)[1])
	}
	create(c, `"prodId":$1`, strings.Repeat("x", 300_000)).Is("notCreated/k/type", `"tooLarge"`)
}

// §3
func TestUIDsAreUnique(t *testing.T) {
	c := client(t)
	card := jmap.Object{"uid": "u", "addressBookIds": jmap.Object{firstBookID: true}}
	first := c.Call("ContactCard/set", `{"create":{"a":$1,"b":$1}}`, card).Is("notCreated/b/type", `"alreadyExists"`).Text("created/a/id")
	create(c, `"uid":"u"`).Is("notCreated/k/existingId", `$1`, first)
	second := create(c, `"uid":"v"`).Text("created/k/id")
	c.Call("ContactCard/set", `{"update":{$1:{"uid":"u"}}}`, second).Is("notUpdated/"+second+"/type", `"alreadyExists"`)
}

// §3.5
func TestPhotos(t *testing.T) {
	c := client(t)
	with := func(content string) jmaptest.Value {
		return create(c, `"media":{"p":{"kind":"photo","blobId":$1}}`, c.Upload("image/gif", content))
	}
	with("GIF89a").Is("created/k/media/p", `{"kind":"photo","mediaType":"image/gif","uri":"data:image/gif;base64,R0lGODlh"}`)
	with("<html>").Is("notCreated/k/properties", `["media"]`)
	with("GIF89a"+strings.Repeat("x", maxMediaBytes)).Is("notCreated/k/type", `"tooLarge"`)
}

// §3.3
func TestQuery(t *testing.T) {
	c := client(t)
	book := addBook(c)
	duc := create(c, `"uid":"duc","addressBookIds":{$1:true},"created":"2020-01-01T00:00:00Z","updated":"2021-01-01T00:00:00Z",
		"name":{"components":[{"kind":"surname","value":"Trần"},{"kind":"surname2","value":"Lê"},{"kind":"given","value":"Đức"}]},
		"nicknames":{"a":{"name":"Tí"}},"organizations":{"a":{"name":"Sông Hồng"}},"emails":{"a":{"address":"d@example.org"}},"phones":{"a":{"number":"0901"}},
		"onlineServices":{"a":{"service":"Zalo"}},"addresses":{"a":{"full":"Hà Nội"}},"notes":{"a":{"note":"gọi \"sếp\" nhé"}}`, book).Text("created/k/id")
	group := create(c, `"kind":"group","members":{"duc":true},"created":"2020-01-01T00:00:00.5Z","notes":{"a":{"note":"nhé \"sếp\""}},
		"name":{"components":[{"kind":"surname","value":"Vũ"},{"kind":"surname2","value":"Mai"},{"kind":"given","value":"Em"}]}`).Text("created/k/id")
	for id, conditions := range map[string]map[string]string{
		duc: {"inAddressBook": book, "uid": "duc", "kind": "individual", "createdBefore": "2020-01-01T00:00:00.5Z", "updatedBefore": "2022-01-01T00:00:00Z",
			"text": "noi DUC", "name": "duc tran", "name/given": "đức", "name/surname": "tran", "name/surname2": "le", "nickname": "ti", "email": "d@",
			"organization": "'song hong'", "phone": "090", "onlineService": "zalo", "address": "ha noi", "note": `"\"sep\" nhe"`},
		group: {"hasMember": "duc", "kind": "group", "createdAfter": "2020-01-01T00:00:00.5Z", "updatedAfter": "2022-01-01T00:00:00Z", "name/given": "e"},
	} {
		for name, value := range conditions {
			c.Call("ContactCard/query", `{"filter":{$1:$2}}`, name, value).Is("ids", `[$1]`, id)
		}
	}
	for property := range sortKeys() {
		c.Call("ContactCard/query", `{"sort":[{"property":$1}]}`, property).Is("ids", `[$1,$2]`, duc, group)
		c.Call("ContactCard/query", `{"sort":[{"property":$1,"isAscending":false}]}`, property).Is("ids", `[$1,$2]`, group, duc)
	}
	for args, kind := range map[string]string{`{"filter":{"age":1}}`: "unsupportedFilter", `{"filter":{"name":1}}`: "invalidArguments",
		`{"filter":{"createdAfter":"May"}}`: "invalidArguments", `{"sort":[{"property":"age"}]}`: "unsupportedSort", `{"anchor":"x"}`: "anchorNotFound"} {
		c.Fails(kind, "ContactCard/query", args)
	}
}

// §3.6, §6: who shares a folder of mail shares no cards.
func TestCardsOfOthersAreOutOfReach(t *testing.T) {
	rig := jmaptest.New(t)
	shared := []jmapd.Account{{ID: rig.Account("binh@example.com")}}
	mail := jmapd.Module{Capability: jmap.Mail, Shared: true, Accounts: func(context.Context, *jmapd.Call) ([]jmapd.Account, error) { return shared, nil }}
	c, other := rig.Serve(Module(), mail).Client(user), jmapd.AccountID(shared[0].ID)
	c.Fails("accountNotSupportedByMethod", "ContactCard/get", `{"accountId":$1}`, other)
	for from, kind := range map[string]string{c.AccountID: "invalidArguments", "Affff": "fromAccountNotFound", other: "fromAccountNotSupportedByMethod"} {
		c.Fails(kind, "ContactCard/copy", `{"fromAccountId":$1,"create":{"k":{"id":"x"}}}`, from)
	}
}

func TestErrorsListAllInvalidProperties(t *testing.T) {
	c := client(t)
	c.Call("AddressBook/set", `{"create":{"k":{"isDefault":true,"description":1,"sortOrder":-1,"isSubscribed":"no"}}}`).
		Is("notCreated/k/properties", `["isDefault","name","description","sortOrder","isSubscribed"]`)
	create(c, `"id":"x","emails":1,"members":{"a":true},"addressBookIds":{"none":true},"media":{"m":{"kind":"photo"}}`).
		Is("notCreated/k/properties", `["id","emails","members","addressBookIds","media"]`)
}
