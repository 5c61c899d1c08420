package state

import (
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// usesRoles reports whether a command has an operation or a field of store.FormatRoles.
func usesRoles(c *storepb.Command) bool {
	inRecord := func(s *storepb.Server) bool {
		return s.GetRole() != 0 || s.GetRoleIndex() != 0 || s.GetSyncedBelow() != 0 || s.GetDiskLow()
	}
	return c.GetSetRole() != nil || c.GetReportBodies() != nil || c.GetPutInvite().GetRole() != 0 ||
		inRecord(c.GetRegisterServer().GetServer()) || inRecord(c.GetConsumeInvite().GetRecord())
}

// Role returns a server's role. An unknown or removed server counts as a store node.
func (v *View) Role(id store.ServerID) (store.Role, error) { return roleOf(v, string(id)) }

func roleOf(r kv.Reader, id string) (store.Role, error) {
	s := &storepb.Server{}
	_, err := load(r, key(tabServer, id), s)
	return store.Role(s.Role), err
}

// Rebuilding reports whether a server is a former witness that has become a store node and has not
// fetched all bodies yet.
func Rebuilding(s *storepb.Server) bool {
	return store.Role(s.GetRole()) == store.RoleStore && s.GetRoleIndex() != 0 && s.GetSyncedBelow() == 0
}

// setRole turns a store node into a witness, or the reverse. Setting the current role changes nothing.
func (b *batch) setRole(op *storepb.SetRole) (*storepb.Result, error) {
	role := store.Role(op.Role)
	if !validServerID(op.Server) || role > store.RoleReplica {
		return refuse(store.ErrInvalid, "invalid server id or role"), nil
	}
	s := &storepb.Server{}
	if found, err := load(b, key(tabServer, op.Server), s); err != nil || !found || s.Removed {
		return refuse(store.ErrNotFound, "there is no server %s", op.Server), err
	}
	if store.Role(s.Role) == role {
		return &storepb.Result{}, nil
	}
	if res, err := b.checkRoleChange(s, role); res != nil || err != nil {
		return res, err
	}
	missing := missingKey(s.Id, nil)
	if err := b.DeleteRange(missing, after(missing)); err != nil {
		return nil, err
	}
	s.Role, s.RoleIndex, s.SyncedBelow, s.DiskLow = op.Role, b.pos.Index, 0, false
	b.applied.Cluster, b.applied.Missing = true, true
	return &storepb.Result{}, b.save(key(tabServer, s.Id), s)
}

func (b *batch) checkRoleChange(s *storepb.Server, role store.Role) (*storepb.Result, error) {
	if role == store.RoleReplica || store.Role(s.Role) == store.RoleReplica {
		return refuse(store.ErrConflict, "a node cannot change to or from the role replica; remove it and let it join again"), nil
	}
	p, err := readPlacement(b, b.pos)
	if err != nil {
		return nil, err
	}
	if len(p.record.TargetVoters) > 0 {
		return refuse(store.ErrConflict, "a membership change is in progress; try again when it has finished"), nil
	}
	if role == store.RoleStore {
		return nil, nil
	}
	others := slices.DeleteFunc(p.FullCopies(), func(id store.ServerID) bool { return string(id) == s.Id })
	if len(others) < 2 {
		return refuse(store.ErrConflict, "%s cannot become a witness: two other store nodes must hold all mail, but only %d would", s.Name, len(others)), nil
	}
	return nil, nil
}

// reportBodies records how far the proposer's bodies are durable, and advances
// ClusterRecord.SettledBelow (W1).
func (b *batch) reportBodies(op *storepb.ReportBodies) (*storepb.Result, error) {
	s := &storepb.Server{}
	if found, err := load(b, key(tabServer, b.cmd.Server), s); err != nil || !found || s.Removed {
		return refuse(store.ErrNotFound, "there is no server %s", b.cmd.Server), err
	}
	if op.Index < s.RoleIndex {
		return refuse(store.ErrConflict, "the role of %s has changed since this report", s.Name), nil
	}
	cr, err := b.cluster()
	if err != nil {
		return nil, err
	}
	if op.SyncedBelow > cr.NextEmail+1 {
		return refuse(store.ErrInvalid, "a report about email %d, which does not exist yet", op.SyncedBelow-1), nil
	}
	if store.Role(s.Role) == store.RoleStore {
		s.SyncedBelow = max(s.SyncedBelow, op.SyncedBelow)
	} else {
		s.DiskLow = op.DiskLow
	}
	if err := b.save(key(tabServer, s.Id), s); err != nil {
		return nil, err
	}
	p, err := readPlacement(b, b.pos)
	if err != nil {
		return nil, err
	}
	cr.SettledBelow = p.Settleable()
	b.applied.Cluster = true
	return &storepb.Result{}, b.saveCluster(cr)
}
