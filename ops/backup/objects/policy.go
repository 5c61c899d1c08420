package objects

import (
	"context"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/lifecycle"
)

// Policy is what a bucket does with objects on its own. It is the zero value for a directory.
type Policy struct {
	// Versioned means that deleting an object only hides it, and frees no space.
	Versioned bool `json:"versioned,omitempty"`
	// LifecycleKnown means that the key may read the bucket's lifecycle rules.
	LifecycleKnown bool `json:"lifecycle_known,omitempty"`
	// ExpiresVersions means that a lifecycle rule removes noncurrent versions.
	ExpiresVersions bool `json:"expires_versions,omitempty"`
	// ExpiresObjects means that a lifecycle rule removes current objects, which destroys backups.
	ExpiresObjects bool `json:"expires_objects,omitempty"`
}

// PolicyOf asks for the versioning and lifecycle settings of a store. Where the key may not read
// them, it relies on the headers of earlier responses, so call it after reading or writing objects.
func PolicyOf(ctx context.Context, s Store) Policy {
	b, ok := s.(*bucket)
	if !ok {
		return Policy{}
	}
	p := Policy{Versioned: b.seen.version.Load(), ExpiresObjects: b.seen.expiration.Load()}
	// With versioning suspended, objects that have a version ID are still only hidden.
	if v, err := b.client.GetBucketVersioning(ctx, b.name); err == nil && !v.Suspended() {
		p.Versioned = v.Enabled()
	}
	rules, err := b.client.GetBucketLifecycle(ctx, b.name)
	if err != nil {
		p.LifecycleKnown = minio.ToErrorResponse(err).Code == "NoSuchLifecycleConfiguration"
		return p
	}
	p.LifecycleKnown, p.ExpiresObjects = true, false
	for _, rule := range rules.Rules {
		p.add(rule, b.prefix)
	}
	return p
}

// add applies a lifecycle rule to the objects below prefix.
func (p *Policy) add(rule lifecycle.Rule, prefix string) {
	f := rule.RuleFilter
	if rule.Status != "Enabled" || !f.Tag.IsEmpty() || len(f.And.Tags) > 0 { // our objects have no tags
		return
	}
	scope := rule.Prefix + f.Prefix + f.And.Prefix // at most one is set
	all, some := strings.HasPrefix(prefix, scope), false
	for _, dir := range []string{"packs/", "states/", "snapshots/"} {
		some = some || strings.HasPrefix(prefix+dir, scope)
	}
	if some && (!rule.Expiration.IsDaysNull() || !rule.Expiration.IsDateNull()) {
		p.ExpiresObjects = true
	}
	// A deleted pack has a single version, which a rule that keeps some versions never removes.
	if old := rule.NoncurrentVersionExpiration; all && !old.IsDaysNull() && old.NewerNoncurrentVersions == 0 {
		p.ExpiresVersions = true
	}
}

// headerObserver is a transport that notes what responses reveal about a bucket.
type headerObserver struct {
	next http.RoundTripper
	// Each of these is true once it was seen.
	response, success, version, expiration atomic.Bool
}

func (o *headerObserver) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := o.next.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	o.response.Store(true)
	if response.StatusCode == http.StatusOK {
		o.success.Store(true)
	}
	h := response.Header
	if id := h.Get("X-Amz-Version-Id"); id != "" && id != "null" || h.Get("X-Amz-Delete-Marker") == "true" {
		o.version.Store(true)
	}
	if strings.Contains(h.Get("X-Amz-Expiration"), "expiry-date") {
		o.expiration.Store(true)
	}
	return response, nil
}
