// Package state says what each command does: a deterministic machine that turns the replicated log into accounts, mailboxes and
// messages, the same on every node.
//
// Data flow: Apply takes committed entries and writes what they do, their results and the position into a batch, or into several where
// that is much; readers take a View, which is one moment of it. Inline bodies go into the blob store before the batch is committed. Nothing is synced by Apply:
// the log is the truth, and Persist makes the state durable before the log is truncated. After a crash the state is at some earlier
// position, not before the last Persist, and the entries behind it are applied again; UnsureInline names the inline bodies that the
// crash took while references to them survived. Checkpoint streams the replicated keys in order, with a digest; Restore takes such a
// stream into a store of its own, which takes over by one rename. An Incoming is such a store that is filled key by key, and survives a restart.
// BecomeNewCluster makes a restored state another cluster's beginning,
// and GoOnAlone does so for a surviving node or a promoted replica (newcluster.go, gaps.go, promotion.go).
//
// What may decide over a command: the command, the replicated keys, and the position with its members. Never: this node's bodies, its
// clock, where a batch is cut. What is refused is refused on every node alike; an error of Apply stops the node.
//
// Files: a command family each (message, flags, expunge, notes, copy, changemessages, mailbox, putmailbox, maildrop, rights, sharedname, seen, metadata, directory, settings, body, server, clusterops, sweep, queue*, resend with missed, routed, trace, rules, imported, memo with memocharge and memopack); bounds.go
// has every bound on what a command may carry; unicode.go has what may be done with text; results.go, inline.go, current.go, checkpoint.go and restore.go are the machine's parts;
// journal.go (with events.go) notes what each command did to an account; thread.go says which emails are one conversation;
// kept.go and removed.go keep what was deleted, undelete.go brings it back, release.go lets go of it;
// archive.go archives accepted messages; legalhold.go stores legal holds, and heldmail.go enforces them;
// recalled.go and recalledend.go keep recalled mail; history.go keeps the values that an account's changes replaced;
// allowance.go has the limits that follow from a quota; usage.go, pools.go (with admit.go, holder.go) and keptshares.go count against them;
// rights.go changes ACLs, aclview.go (with aclcache.go) evaluates them, aclremoved.go keeps those of removed accounts and mailboxes;
// role.go changes the nodes' roles, and placement.go says which bodies a witness must hold;
// tier.go and tierpacks.go move bodies to the object store and back, and tierview.go says where a body is;
// webhook.go stores webhooks, webhookevents.go creates their events, and webhookbacklog.go keeps those until they are sent;
// references.go follows what names an account by its address;
// view.go reads; listing.go (with listingblock.go, outline.go) keeps in memory what mailboxes hold that are read often, and decode.go decodes records fast;
// preload.go loads large mailboxes in advance; overrides.go stores the flags of a large STORE, and entrywalk.go reads entries with them;
// tracking.go records the keys that Apply changes, changeset.go and delta.go turn them into a backup's delta, and deltamerge.go applies deltas;
// growth.go says which commands a node with a low disk refuses; failure.go names and skips a command that fails; divergence.go hashes the state and
// refuses a snapshot of another history;
// check*.go verify every invariant.
//
// Goroutines: one for each Checkpoint until its stream is closed, and those with which kv.Filtered reads two tables after the start. Apply and Restore are called one at a time;
// Persist and Views may run meanwhile. Apply starts one to sync inline bodies (writeback.go), and
// Close waits for it.
//
// Disk: a key-value store in <dir>/kv-N, where the file <dir>/CURRENT holds that name. Keys are described in keys.go. DESIGN.md has the
// reasons.
package state
