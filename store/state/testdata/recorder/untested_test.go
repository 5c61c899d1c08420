package state

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// untestedCommands use what format 9 added, and what the recorded packages do not test. Those that
// begin with "!" are refused. Account 1 has the UIDs 1 and 2 in mailbox 1. ALL stands for both.
var untestedCommands = []string{
	// The tier
	`set_tier {target {location: "https://s3.example.test/mail" key: "0123456789abcdef0123456789abcdef" credentials: "x" keep_orphans_until_tick: 5}}`,
	`advance_tier {generation: 1 tiered_through: 2}`,
	`!advance_tier {generation: 2 tiered_through: 2}`,
	// Snooze, and keywords
	`create_mailbox {account: 1 name: "Snoozed" special_use: "\\Snoozed"}`,
	`store_flags {account: 1 mailbox: 1 uids: ALL keywords: "label"}`,
	`change_messages {account: 1 copies {account: 1 mailbox: 1 dest_mailbox: 7 uids: ALL move: true} memos {account: 1 kind: "jmap-snooze" key: "k" value: "v"}}`,
	`!change_messages {account: 1 copies {account: 1 mailbox: 7 dest_mailbox: 1 uids: ALL move: true} memos {account: 1 kind: "jmap-snooze" key: "k" if_revision: 0}}`,
	// Credentials
	`put_credential {account: 1 credential {id: "password" kind: "password" argon2: "x" must_change: true}}`,
	`put_credential {account: 1 rehash: true credential {id: "password" kind: "password" argon2: "x" scram: "a b"}}`,
	`!put_credential {account: 1 rehash: true credential {id: "password" kind: "password" argon2: "y"}}`,
	// An empty group, and the account of a drill
	`put_alias {create: true alias {address: "team@example.test" group: true targets: "an@example.test"}}`,
	`put_alias {alias {address: "team@example.test" group: true}}`,
	`put_account {create: true account {address: "Probes@drill.invalid"}}`,
	`!put_account {create: true account {address: "Probes@drill.invalid"}}`,
	`remove_account {account: 2}`,
	// Domain quotas, split delivery and legacy rules
	`put_domain {domain {name: "example.test"} quota {max_quota_bytes: 1000000 default_quota_bytes: 1000}}`,
	`!put_account {account {id: 1 quota_bytes: 2000000}}`,
	`put_route {route {domain: "example.test" kind: "smarthost" hosts: "old.example.test" split_delivery: true}}`,
	`put_rule {create: true rule {id: "r" action: "block" field: "body" pattern: "x" legacy: true}}`,
	// Legal holds and webhooks
	`put_legal_hold {create: true hold {name: "h" accounts: 1 reason: "court" created_by: "an" created_unix_ms: 1 by_domain_admin: true}}`,
	`!put_legal_hold {hold {name: "h" revision: 1}}`,
	`!release_legal_hold {name: "h" revision: 1}`,
	`put_webhook {hook {name: "w" types: "mail.received" max_backlog: 100 paused: "admin" changed_by: "an"}}`,
	// A witness that is low on disk space
	`set_role {server: "c" role: 1}`,
	`server: "c" report_bodies {index: 1000 disk_low: true}`,
}

func TestUntestedCommands(t *testing.T) {
	b := newBench(t, "")
	an := b.account("an@example.test")
	b.do(add(b.body("one"), an))
	b.do(add(b.body("two"), an))
	var all store.UIDSet
	all.AddRange(1, 2)
	for _, line := range untestedCommands {
		text, refused := strings.CutPrefix(line, "!")
		c := &storepb.Command{}
		if err := prototext.Unmarshal([]byte(strings.ReplaceAll(text, "ALL", fmt.Sprintf("%q", store.PackUIDs(all)))), c); err != nil {
			t.Fatal(err)
		}
		if _, err := b.try(c); (err != nil) != refused {
			t.Errorf("%s: %v", line, err)
		}
	}
}
