package siteconfig

import (
	"cmp"
	"context"
	"strings"

	"go.yaml.in/yaml/v3"
	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
)

// No setting is a secret by design, but some values contain one.
var (
	urlWithSecret = lazy.Regexp(`(?i)://[^/\s]*@|[?&#][\w-]*(token|key|secret|pass|pwd|auth|sig)[\w-]*=[^\s"]*`)
	// Commercial DNS lists (Spamhaus DQS, Abusix, URIBL) have the customer's key in the zone name.
	zoneWithSecret = lazy.Regexp(`(?i)[\w.-]*([a-z0-9-]{20,}\.|\.dq\.spamhaus\.net|\.abusix\.zone|\.df\.uribl\.com)[\w.-]*`)
)

func containsSecret(name, value string) bool {
	return urlWithSecret().MatchString(value) || isDNSList(name) && zoneWithSecret().MatchString(value)
}

func isDNSList(name string) bool { return strings.HasSuffix(name, "_lists") }

func (o *object) isSecret() bool { return o.kind == settings && containsSecret(o.key, o.text("value")) }

func hideSecret(name, value string) string {
	if containsSecret(name, value) {
		return "(secret)"
	}
	return value
}

// A settingError hides the secrets in an error, which often quotes the setting's value.
type settingError struct {
	name string
	err  error
}

func (e settingError) Unwrap() error { return e.err }

func (e settingError) Error() string {
	text := urlWithSecret().ReplaceAllString(e.err.Error(), "(secret)")
	if isDNSList(e.name) {
		text = zoneWithSecret().ReplaceAllString(text, "(secret)")
	}
	return text
}

func (r *reader) readSettings(ctx context.Context) {
	var request admin.SettingRequest
	if !r.caller.Site { // the only relevant setting that a domain administrator may read
		request.Name = config.AuthMinPasswordLength.Name
	}
	var list []admin.Setting
	if r.err == nil {
		r.err = r.api.Call(ctx, "settings", request, &list)
	}
	for _, s := range list {
		if known, err := config.FindSetting(s.Name); err == nil { // an older node sends only the stored spelling
			known.Default = s.Default
			s = admin.NewSetting(known, s.Value, s.Set)
		}
		name := cmp.Or(s.StandardName, s.Name)
		if r.defaults[name] = s.StandardDefault; s.Value != s.Default {
			r.newObject(settings, name).with("value", s.StandardValue)
		}
	}
}

// parseSettings reads both "smtp.max_errors: 5" and "smtp: {max_errors: 5}".
func (f *File) parseSettings(n *yaml.Node, prefix string) {
	for _, p := range f.pairs(n, "section settings") {
		if p.value.Kind == yaml.MappingNode && len(p.value.Content) > 0 {
			f.parseSettings(p.value, prefix+p.key+".")
		} else if err := f.parseSetting(prefix+p.key, p); err != nil {
			f.problems.add(p.line, "%v", err)
		}
	}
}

func (f *File) parseSetting(name string, p pair) error {
	s, err := config.FindSetting(name)
	if err != nil {
		return err
	}
	var parts []string
	for _, item := range items(p.value) {
		text, ok := f.scalar(item, name)
		if !ok {
			return nil // scalar has reported it
		}
		parts = append(parts, text)
	}
	value, err := s.Normalize(norm.NFC.String(strings.Join(parts, ", ")))
	if err != nil {
		return settingError{s.StandardName, err}
	}
	o := &object{kind: settings, key: s.StandardName, line: p.line, values: map[string][]string{}}
	f.addOnce(o.with("value", s.StandardValue(value)))
	return nil
}

func (p *planner) planSetting(c *Change, o, old *object) {
	before, supported := p.site.defaults[o.key]
	if old != nil {
		before = old.text("value")
	}
	after := o.text("value")
	if o.key != config.SpamTraps.StandardName { // a trap is an address without an account
		p.checkNotRemoved(o, config.List(after))
	}
	if !supported {
		p.reject(o, "", "the node runs a version without this setting")
	} else if norm.NFC.String(before) != after {
		c.Action = Update
		c.Fields = []FieldChange{{Name: "value", Old: hideSecret(o.key, before), New: hideSecret(o.key, after)}}
		p.call(c, settingPhase(o.key), "set", admin.SettingRequest{Name: o.key, Value: after, Force: p.Force})
	}
}

func settingPhase(name string) phase {
	switch {
	case strings.HasPrefix(name, "auth."), strings.HasPrefix(name, "account."), name == config.DeliveryPlusSeparator.StandardName:
		return accountSettings
	case name == "filtering.on_failure", name == "filtering.timeout", name == config.SpamTraps.StandardName:
		return dependentSettings
	}
	return otherSettings
}

// finalSetting is a config.Lookup for the settings after the plan has run.
func (p *planner) finalSetting(storedName string) (string, bool) {
	value, ok := p.storedSettings[storedName]
	return value, ok
}

func storedSettings(c collection) map[string]string {
	stored := map[string]string{}
	for _, o := range c.of(settings) {
		name, value := config.StoredSpelling(o.key, o.text("value"))
		stored[name] = value
	}
	return stored
}
