package restriction

import (
	"context"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/queue/approval"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// maxListedRequests bounds the answer of "approval.list".
const maxListedRequests = 1000

func (s *Service) registerApprovals(server *admin.Server) {
	server.Describe(
		admin.Method{Name: "approval.list", Summary: "List the messages that wait for approval, without their subjects", Effect: admin.Reads, Who: admin.DomainAdmins},
		admin.Method{Name: "approval.approve", Summary: "Approve a waiting message in place of its approvers", Who: admin.DomainAdmins, Logged: "id"},
		admin.Method{Name: "approval.reject", Summary: "Reject a waiting message in place of its approvers", Who: admin.DomainAdmins, Logged: "id reason"})
	admin.Handle(server, "approval.list", s.listRequests)
	admin.Handle(server, "approval.approve", s.decider(approval.Approved))
	admin.Handle(server, "approval.reject", s.decider(approval.Rejected))
	server.Annotate("approval.approve", s.annotateDecision)
	server.Annotate("approval.reject", s.annotateDecision)
}

// annotateDecision gives an administrator's decision the subject and details of AuditCall. Callers
// can read their own entries, so the entry says nothing about a request of another domain.
func (s *Service) annotateDecision(c *admin.Call) {
	v := s.Store.View()
	defer v.Close()
	id, _ := c.Details["id"].(string)
	if r, err := approval.Get(v, id); err == nil && c.Caller.Manages(r.Domain) {
		full := AuditCall(r, approval.Decision{})
		c.Subject = full.Subject
		maps.Copy(c.Details, full.Details)
	}
}

func (s *Service) listRequests(ctx context.Context, _ admin.Empty) (admin.Approvals, error) {
	caller, out := admin.CallerOf(ctx), admin.Approvals{Requests: []admin.Approval{}}
	err := s.read(ctx, func(v *state.View) error {
		list, total, err := approval.List(v, maxListedRequests, func(r approval.Request) bool {
			sender, _ := v.Account(r.Sender) // an external or removed sender forwards no mail of the site
			return caller.Manages(r.Domain) && (sender == nil || caller.GetsOthersMail == nil || !caller.GetsOthersMail(sender.Address))
		})
		out.Total = total
		for _, r := range list {
			approvers, err := namesOf(v, accountScopes(r.Approvers))
			if err != nil {
				return err
			}
			shown := admin.Approval{ID: r.ID, Kind: string(r.Kind), QueueID: r.QueueID, From: r.From, To: append([]string{}, r.To...), RecipientCount: r.RecipientCount,
				Approvers: slices.DeleteFunc(approvers, func(a string) bool { return !caller.Manages(a) }), Created: r.Created, Expires: r.Expires()}
			if r.Kind == approval.ListPost {
				shown.List = r.Topic
			}
			out.Requests = append(out.Requests, shown)
		}
		return err
	})
	return out, err
}

func (s *Service) decider(result approval.State) func(context.Context, admin.ApprovalDecision) (admin.Empty, error) {
	return func(ctx context.Context, d admin.ApprovalDecision) (admin.Empty, error) {
		caller := admin.CallerOf(ctx)
		err := s.read(ctx, func(v *state.View) error {
			r, err := approval.Get(v, d.ID)
			if err == nil && !caller.Manages(r.Domain) {
				return approval.ErrNotFound
			}
			if err == nil && !caller.Site && r.Kind == approval.ExternalMail {
				return checkSiteApprovers(v, r)
			}
			return err
		})
		if err != nil {
			return admin.Empty{}, err
		}
		return admin.Empty{}, s.Approvals.Decide(ctx, d.ID, approval.Decision{State: result, Reason: d.Reason, By: caller.Account, Who: caller.Name, Via: approval.ViaAdmin})
	}
}

// checkSiteApprovers refuses a domain administrator a request that the site's rule demands.
func checkSiteApprovers(v *state.View, r approval.Request) error {
	p, err := PolicyOf(v, r.Sender)
	if p.hasSiteApprovers() {
		return i18n.Errorf(store.ErrDenied, "restriction.site-approval", "the site's restriction requires this approval: only its approvers or a site administrator can decide")
	}
	return err
}

// AuditCall returns the audit log's entry for a decision that was not made through the admin API.
func AuditCall(r approval.Request, d approval.Decision) admin.Call {
	method := map[approval.State]string{approval.Approved: "approval.approve", approval.Rejected: "approval.reject", approval.Expired: "approval.expire"}[d.State]
	details := map[string]any{"id": r.ID, "queue_id": r.QueueID, "from": r.From}
	if d.State == approval.Rejected && d.Reason != "" {
		details["reason"] = d.Reason
	}
	caller := admin.Caller{Name: d.Who, Via: string(d.Via), Account: d.By, Scope: admin.Scope{Domains: []string{r.Domain}}}
	return admin.Call{Caller: caller, Method: admin.Method{Name: method}, Subject: r.Domain, Details: details}
}
