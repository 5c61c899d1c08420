package admin

import (
	"cmp"
	"context"
	"reflect"
	"strings"

	"github.com/quorumail/quorumail/internal/resource"
)

// DescribeResource enters the methods of a resource into the catalogue.
func (s *Server) DescribeResource(r *resource.Resource) {
	for _, verb := range r.Methods() {
		s.Describe(resourceMethod(r, verb))
	}
}

func resourceMethod(r *resource.Resource, verb resource.Verb) Method {
	m := Method{Name: verb.Method, Summary: verb.Summary, Who: DomainAdmins}
	if r.SiteOnly {
		m.Who = SiteAdmins
	}
	if key := r.Fields[0]; m.Name != r.List.Method && (key.Format != "" || !r.SiteOnly) {
		m.Subject = key.Name
	}
	if m.Name == r.List.Method || m.Name == r.Show.Method {
		m.Effect = Reads
		return m
	}
	if r.FreshLogin && m.Name != r.Remove.Method {
		m.Needs = JustLoggedIn
	}
	for _, f := range r.Inputs(verb) {
		if f.Name != m.Subject && !f.Secret {
			m.Logged = strings.TrimSpace(m.Logged + " " + cmp.Or(f.Clear, f.Name))
		}
	}
	return m
}

// HandleValues is Handle for types that are built at run time.
func (s *Server) HandleValues(method string, request, answer reflect.Type, fn func(context.Context, resource.Values) (any, error)) {
	s.register(method, &route{Endpoint: Endpoint{Request: request, Answer: answer},
		run: func(ctx context.Context, req any, _ *exchange) (any, error) {
			return fn(ctx, resource.As[resource.Values](req))
		}})
}
