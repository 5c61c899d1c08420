package main

import (
	"net/mail"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/pipeline"
)

// mailGuard is a check or a duty of one stage of the pipeline. All functions are optional.
type mailGuard struct {
	name            string
	stage           pipeline.Stage
	needs, needsAny trait // a cell must have all of the first, and one of the second

	message func(*matrixCell) // makes the message one that the guard acts on
	site    func(*matrix)     // turns the guard on for all cells
	cell    func(*matrixCell) // turns it on for one cell
	reopen  func(*matrixCell) // lets the recipient log in again

	copies int                    // that arrive if the guard holds
	shows  func(*matrixCell) bool // reports the effect of a guard that stops nothing
	// except returns the manual's reason why this guard does not apply, although its stage does.
	except func(*matrixCell) string
}

var mailGuards = []mailGuard{
	{name: "block rule on the sender", stage: pipeline.Filter, needs: hasSender, cell: func(c *matrixCell) { c.rule("block", "sender", c.sender.Address) }},
	{name: "block rule on the recipient", stage: pipeline.Filter, cell: func(c *matrixCell) { c.rule("block", "recipient", c.to[0]) }},
	{name: "hold rule on the recipient", stage: pipeline.Filter, cell: func(c *matrixCell) { c.rule("hold", "recipient", c.to[0]) }},
	{name: "block rule on the text", stage: pipeline.Filter, needs: hasText, message: withText("forbidden"), site: func(m *matrix) { m.rule("block", "body", "forbidden") }},
	{name: "hold rule on the text", stage: pipeline.Filter, needs: hasText, message: withText("doubtful"), site: func(m *matrix) { m.rule("hold", "body", "doubtful") }},
	{name: "virus", stage: pipeline.Filter, needs: hasText, message: withText(evil), site: withClamd("stream: Own.Test FOUND")},
	{name: "scanner failure", stage: pipeline.Filter, needs: hasText, message: withText(evil), site: withClamd("stream: Can't allocate memory ERROR")},
	{name: "attachment", stage: pipeline.Filter, needs: byOutsider, message: func(c *matrixCell) { c.header = programHeader },
		site: withSetting("filtering.blocked_extensions", "executables")},
	{name: "blocked sender", stage: pipeline.Filter, needs: byOutsider, cell: func(c *matrixCell) {
		c.jmap(c.recipient).Call("SenderDecision/add", `{"address": $1, "choice": "block"}`, c.sender.Address)
	}},

	{name: "internal-only sender", stage: pipeline.Authorize, needs: byAccount | toRemote, cell: func(c *matrixCell) {
		c.must("restriction.set", fields{"scope": c.sender.Address, "send_internal_only": true})
	}},
	{name: "approval", stage: pipeline.Authorize, needs: byAccount | toRemote, cell: func(c *matrixCell) {
		c.must("restriction.set", fields{"scope": c.sender.Address, "approvers": []string{c.Accounts[0].Address}})
	}},
	{name: "internal-only recipient", stage: pipeline.Authorize, needs: byOutsider, cell: func(c *matrixCell) {
		c.must("restriction.set", fields{"scope": c.to[0], "receive_internal_only": true})
	}},
	{name: "stopped account", stage: pipeline.Authorize, needs: byAccount, cell: (*matrixCell).stopSender,
		except: exceptWith(byScript|toLocal, "the filters of a stopped account still reach local addresses (docs/rules.md)")},
	// The control message has used up both of these limits.
	{name: "recipient limit", stage: pipeline.Authorize, needs: byAccount | toRemote, message: func(c *matrixCell) { c.to[0] = "other-" + c.to[0] },
		site: withSetting("outbound.recipients_per_hour", "1"), except: exceptFor("an administrator chose the members (docs/filtering.md)", "group")},
	{name: "rate limit", stage: pipeline.Authorize, needsAny: byAccount | byLocalUser, site: withSetting("smtp.rate_per_account", "1"),
		except: exceptWith(byScript|toLocal, "only the external recipients of filters count (docs/rules.md)")},
	{name: "suspended sender", stage: pipeline.Authorize, needs: byAccount, cell: func(c *matrixCell) { c.suspend(c.sender.Address, true) }},

	{name: "size limit", stage: pipeline.Receive, needs: hasText, message: withText(strings.Repeat(strings.Repeat("long ", 14)+"line\r\n", 1000)),
		site: withSetting("smtp.max_message_bytes", "64KiB")},
	{name: "duplicates", stage: pipeline.Expand, needs: toSeveral, copies: 1, message: func(c *matrixCell) {
		c.to = append(c.to, "alias-"+c.name+"@example.test")
		c.must("alias.add", fields{"address": c.to[1], "targets": c.to[:1]})
	}},

	{name: "suspended recipient", stage: pipeline.Store, needs: toLocal, cell: func(c *matrixCell) { c.suspend(c.to[0], true) }, reopen: func(c *matrixCell) {
		_ = c.admin(0, "queue.act", fields{"action": "delete", "filter": fields{"recipient": c.to[0]}}, nil) // it may have been refused
		c.suspend(c.to[0], false)
	}},
	{name: "quota", stage: pipeline.Store, needs: toLocal, cell: func(c *matrixCell) { c.must("account.set", fields{"address": c.to[0], "quota_bytes": 1}) },
		except: exceptFor("it has an allowance above the quota (docs/quotas.md)", "notification", "bounce")},
	{name: "archive", stage: pipeline.Store, site: withSetting("archive.enabled", "yes"), shows: (*matrixCell).isArchived,
		except: exceptFor("mail that the server writes is not archived (docs/archive.md)", "vacation", "notify", "notification", "bounce", "report")},
	{name: "trace", stage: pipeline.Store, shows: func(c *matrixCell) bool {
		return strings.Contains(c.must("trace", fields{"what": c.field("Message-ID")}).String(), c.to[0])
	}},

	{name: "refused domain", stage: pipeline.Queue, needs: toRemote, cell: func(c *matrixCell) {
		c.must("route.set", fields{"domain": c.name + ".far.test", "kind": "reject", "text": "Not there"})
	}},
	{name: "DKIM or ARC", stage: pipeline.Queue, needs: toRemote, shows: func(c *matrixCell) bool {
		if strings.Contains(c.field("From"), "@example.test") {
			return strings.Contains(c.field("DKIM-Signature"), "d=example.test")
		}
		return strings.Contains(c.field("ARC-Seal"), "d=example.test") && c.field("DKIM-Signature") == ""
	}},
}

func withText(text string) func(*matrixCell) { return func(c *matrixCell) { c.text = text } }

func withSetting(name, value string) func(*matrix) {
	return func(m *matrix) {
		m.set(name, value)
		m.t.Cleanup(func() { m.set(name, matrixSettings[name]) })
	}
}

// withClamd gives an answer to evil text only, so that the mail that triggers a script passes.
func withClamd(answer string) func(*matrix) {
	return func(m *matrix) {
		m.useClamd(answer)
		m.t.Cleanup(func() { m.set("checks.clamd", "") })
	}
}

func exceptFor(reason string, ways ...string) func(*matrixCell) string {
	return func(c *matrixCell) string {
		if slices.Contains(ways, c.way.name) {
			return reason
		}
		return ""
	}
}

func exceptWith(traits trait, reason string) func(*matrixCell) string {
	return func(c *matrixCell) string {
		if c.has(traits) {
			return reason
		}
		return ""
	}
}

func (m *matrix) rule(action, field, pattern string) {
	m.must("policy.add", fields{"action": action, "field": field, "pattern": pattern})
}

func (m *matrix) suspend(address string, suspended bool) {
	m.must("account.set", fields{"address": address, "suspended": suspended})
}

// stopSender exceeds a limit and then lifts it, so that only the stop can hold the next message.
func (c *matrixCell) stopSender() {
	const limit = "outbound.recipients_per_hour"
	c.set(limit, "1")
	if err := submit(c.node, c.sender, []string{"one@far.test", "two@far.test"}, "From: "+c.sender.Address+"\n\nHello.\n"); err != nil {
		c.t.Fatal(err)
	}
	await(c.t, "the stop", func() bool {
		return len(c.must("queue.list", fields{"filter": fields{"account": c.sender.Address, "held": true}}).At("entries").Items()) > 0
	})
	c.set(limit, matrixSettings[limit])
}

// field returns a header field of the copy that has arrived.
func (c *matrixCell) field(name string) string {
	m, err := mail.ReadMessage(strings.NewReader(c.mail()[0]))
	if err != nil {
		c.t.Fatal(err)
	}
	return m.Header.Get(name)
}

func (c *matrixCell) isArchived() bool {
	_, page := c.callAs(c.auditor, "archive.search", fields{"sources": []string{"archive"}, "message_id": c.field("Message-ID")})
	return strings.Count(page, `"ref"`) == 1
}
