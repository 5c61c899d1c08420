package state

import (
	"cmp"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// What a command may add to the state although the disk is low. Only proposers use these limits, so
// they are not part of the format.
const (
	// slightGrowth lets a user's record change in place, for example when it gets a longer timestamp.
	slightGrowth = 256
	// smallGrowth is for sessions, alerts, certificates and the like.
	smallGrowth = 64 << 10
	// A deletion leaves a tombstone, a copy for undelete, and cancellations. In each account
	// they may take deletionFactor times the deleted bytes, plus deletionGrowth.
	deletionFactor = 4
	deletionGrowth = 16 << 10
)

// Grows reports whether a node that is low on disk space must refuse c. That is every command, except
// those that reading, logging in, deleting, administration and the cluster itself need. essential is
// store.IsEssential.
func (v *View) Grows(c *storepb.Command, essential bool) (bool, error) {
	switch op := c.Op.(type) {
	case *storepb.Command_StoreFlags:
		return addsKeywords(op.StoreFlags), nil
	case *storepb.Command_CopyMessages:
		return v.copyGrows(op.CopyMessages)
	case *storepb.Command_ChangeMessages:
		return changeGrows(op.ChangeMessages), nil
	case *storepb.Command_ChangeMemos:
		return v.memosGrow(op.ChangeMemos, essential)
	case *storepb.Command_PutMailbox:
		return op.PutMailbox.Mailbox == 0, nil
	case *storepb.Command_SetSubscribed:
		return op.SetSubscribed.Subscribed, nil
	case *storepb.Command_SetMetadata:
		return slices.ContainsFunc(op.SetMetadata.Annotations, func(a *storepb.Annotation) bool { return !a.Remove }), nil
	case *storepb.Command_SetRights:
		return v.rightsGrow(op.SetRights)
	case *storepb.Command_PutDomain:
		return op.PutDomain.Create, nil
	case *storepb.Command_PutAccount:
		return op.PutAccount.Create, nil
	case *storepb.Command_PutAlias:
		return op.PutAlias.Create, nil
	case *storepb.Command_ChangeGroup:
		return len(op.ChangeGroup.Add) > 0, nil
	}
	return !neededOnLowDisk(c), nil
}

// neededOnLowDisk reports whether all commands of c's kind are accepted on a low disk.
func neededOnLowDisk(c *storepb.Command) bool {
	switch c.Op.(type) {
	// New mail is refused before its body is received, and accepted mail must be delivered.
	case *storepb.Command_AddMessage, *storepb.Command_AppendMessages, *storepb.Command_QueueAttempt, *storepb.Command_QueueOutcomes,
		*storepb.Command_QueueRoute, *storepb.Command_QueueFanOut, *storepb.Command_QueuePlace, *storepb.Command_QueueAdmin,
		*storepb.Command_QueueHandOver, *storepb.Command_QueueRecall, *storepb.Command_WebhookOutcomes:
	// Reading and deleting. Clients delete a folder by renaming it into the Trash.
	case *storepb.Command_LockMaildrop, *storepb.Command_UnlockMaildrop, *storepb.Command_Expunge, *storepb.Command_DeleteMailbox,
		*storepb.Command_RenameMailbox, *storepb.Command_PurgeDeleted, *storepb.Command_EraseArchive, *storepb.Command_ForgetImports,
		*storepb.Command_RecallMessages, *storepb.Command_EndRecall, *storepb.Command_RemoveDomain, *storepb.Command_RemoveAccount,
		*storepb.Command_RemoveAlias, *storepb.Command_RemoveRule, *storepb.Command_RemoveRoute, *storepb.Command_RemoveWebhook:
	// Passwords and the site's configuration.
	case *storepb.Command_PutCredential, *storepb.Command_RemoveCredential, *storepb.Command_PutSetting, *storepb.Command_PutSecret,
		*storepb.Command_RemoveSecret, *storepb.Command_PutRule, *storepb.Command_PutRoute, *storepb.Command_PutWebhook,
		*storepb.Command_PutLegalHold, *storepb.Command_ReleaseLegalHold:
	// The cluster, which may need a node with a larger disk, and the jobs that free space.
	case *storepb.Command_RegisterServer, *storepb.Command_RemoveServer, *storepb.Command_PutInvite, *storepb.Command_ConsumeInvite,
		*storepb.Command_Reconfigure, *storepb.Command_SetRole, *storepb.Command_RaiseVersion, *storepb.Command_Have, *storepb.Command_Lost,
		*storepb.Command_ReportBodies, *storepb.Command_AdvanceEpoch, *storepb.Command_Tick, *storepb.Command_Sweep, *storepb.Command_HoldSweeps,
		*storepb.Command_SetTier, *storepb.Command_AdvanceTier, *storepb.Command_AddPack, *storepb.Command_MarkPack,
		*storepb.Command_RecallPack, *storepb.Command_RemovePacks, *storepb.Command_FurnishAccounts, *storepb.Command_ThreadEmails:
	default:
		return false
	}
	return true
}

// addsKeywords lets a few keywords pass, because clients set them while the user reads.
func addsKeywords(op *storepb.StoreFlags) bool {
	const removeMode = 2
	uids, _ := store.UnpackUIDs(op.Uids) // Apply refuses an invalid set
	return op.Mode != removeMode && uids.Len()*uint64(keywordWeight(op.Keywords)) > smallGrowth
}

// copyGrows lets a copy into the Trash pass, which is how clients without MOVE delete.
func (v *View) copyGrows(op *storepb.CopyMessages) (bool, error) {
	if op.Move {
		return false, nil
	}
	to := &storepb.Mailbox{}
	_, err := load(v, key(tabMailbox, cmp.Or(op.DestAccount, op.Account), op.DestMailbox), to)
	return to.SpecialUse != `\Trash` || op.Mailbox == op.DestMailbox, err
}

// changeGrows takes copies that come with an expunge for a move.
func changeGrows(op *storepb.ChangeMessages) bool {
	copies := slices.ContainsFunc(op.Copies, func(c *storepb.CopyMessages) bool { return !c.Move })
	return copies && len(op.Expunged) == 0 || slices.ContainsFunc(op.Flags, addsKeywords)
}

func (v *View) rightsGrow(op *storepb.SetRights) (bool, error) {
	if op.Mode == RightsRemove || op.Rights == 0 || op.Negative {
		return false, nil
	}
	exists, err := has(v, key(tabRights, op.Account, op.Mailbox, op.Who))
	return !exists, err
}

// memosGrow compares the records with those that they replace, so a new kind needs no code here.
func (v *View) memosGrow(op *storepb.ChangeMemos, essential bool) (bool, error) {
	changes, _, _ := unpackMemos(op) // Apply refuses what is invalid
	var content, small int
	added, removed := map[uint64]int{}, map[uint64]int{} // by account
	creates := false
	for _, c := range changes {
		k, old := memoKey(c.Account, c.Kind, c.Key), &storepb.Memo{}
		found, err := load(v, k, old)
		if err != nil {
			return false, err
		}
		more := max(len(c.Value)-len(old.Value), 0)
		switch {
		case c.OnlyCheck, c.Remove && !found:
			continue
		case c.Remove:
			removed[c.Account] += len(k) + len(old.Value)
			continue
		case !found:
			more += len(k)
		}
		switch added[c.Account] += more; {
		case essential && !isCharged(c.Kind):
		case c.Account != 0 && c.KeepMs == 0:
			content, creates = content+more, creates || !found
		default:
			small += more
		}
	}
	return !isDeletion(added, removed) && (creates || content > slightGrowth || small > smallGrowth), nil
}

// isDeletion reports whether records are removed, and no account gains much more than their size. The
// cancellation of a meeting reaches the account of each attendee.
func isDeletion(added, removed map[uint64]int) bool {
	sum := 0
	for _, bytes := range removed {
		sum += bytes
	}
	for _, bytes := range added {
		if bytes > deletionFactor*sum+deletionGrowth {
			return false
		}
	}
	return sum > 0
}
