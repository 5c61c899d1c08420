package statuspage

import (
	"cmp"
	"strings"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/health"
)

// view renders a report as HTML in the reader's language.
type view struct {
	health.Report
	Language string
}

func (v view) text(m interface{ In(language string) string }) g.Node { return g.Text(m.In(v.Language)) }

func (v view) document() g.Node {
	severity := v.Verdict.Severity
	if v.Verdict.Unfinished() {
		severity = health.Warning
	}
	return h.Doctype(h.HTML(h.Lang(v.Language),
		h.Meta(h.Charset("utf-8")),
		h.Meta(h.Name("viewport"), h.Content("width=device-width, initial-scale=1")),
		h.Meta(g.Attr("http-equiv", "refresh"), h.Content("10")),
		h.TitleEl(v.text(v.Verdict.Sentence)),
		h.StyleEl(g.Raw(style)),
		h.Main(
			h.H1(h.Class(string(severity)), v.text(v.Verdict.Sentence)),
			g.Map(v.Findings, v.finding),
			h.Table(v.columns(), g.Map(v.Nodes, v.node)),
			h.P(v.text(i18n.New("status-page.more", "This page only shows the nodes. To see all findings, run:")),
				g.Text(" "), h.Code(g.Text("quorumail doctor"))),
			h.P(g.Textf("%s, %s · ", v.SeenBy, v.At.Format("2006-01-02 15:04:05 MST")),
				g.Map(i18n.Languages(), languageLink), h.A(h.Href("/status.json"), g.Text("JSON"))),
		),
	))
}

func (v view) finding(f health.Finding) g.Node {
	return h.Section(h.Class(string(f.Severity)),
		h.Strong(v.text(f.Problem)), h.Br(),
		v.text(i18n.New("status-page.remedy", "What to do:")), g.Text(" "), withCommands(f.Remedy.In(v.Language)),
	)
}

// withCommands shows the parts of text between backquotes as code.
func withCommands(text string) (nodes g.Group) {
	for i, part := range strings.Split(text, "`") {
		node := g.Text(part)
		if i%2 == 1 {
			node = h.Code(node)
		}
		nodes = append(nodes, node)
	}
	return nodes
}

func (v view) columns() g.Node {
	return h.Tr(
		h.Th(v.text(i18n.New("status-page.node", "Node"))),
		h.Th(v.text(i18n.New("status-page.state", "State"))),
		h.Th(v.text(i18n.New("status-page.lag", "Lag"))),
		h.Th(v.text(i18n.New("status-page.version", "Version"))),
		h.Th(v.text(i18n.New("status-page.free-disk", "Free disk space"))),
		h.Th(v.text(i18n.New("status-page.role", "Role"))),
	)
}

func (v view) node(n health.Node) g.Node {
	leader := i18n.New("status-page.leader", "leader").In(v.Language)
	var free string
	if n.Vitals != nil {
		free = health.Size(n.Vitals.FullestDisk().FreeBytes)
	}
	return h.Tr(
		h.Th(h.Scope("row"), g.Text(n.Name), g.If(n.Leads, g.Textf(" (%s)", leader))),
		h.Td(v.text(stateOf(n))),
		h.Td(g.If(n.Reached, g.Textf("%d", n.Lag))),
		h.Td(g.Text(n.Version)),
		h.Td(g.Text(free)),
		h.Td(v.text(roleOf(n))),
	)
}

func stateOf(n health.Node) i18n.Message {
	switch {
	case n.Ready:
		return i18n.New("status-page.ready", "Ready")
	case n.Reached:
		return i18n.New("status-page.not-ready", "Not ready")
	}
	return i18n.New("status-page.unreachable", "Unreachable")
}

var roles = map[string]i18n.Message{
	"store":   i18n.New("status-page.role-store", "Store node"),
	"witness": i18n.New("status-page.role-witness", "Witness"),
	"replica": i18n.New("status-page.role-replica", "Off-site replica"),
}

// roleOf returns a node's role, with the recovery point of a replica.
func roleOf(n health.Node) i18n.Message {
	role := roles[cmp.Or(n.Role, "store")]
	if age, ok := n.RecoveryPoint(); ok {
		return i18n.New("status-page.recovery-point", "%s (recovery point: %s)", role, health.ShortAge(age))
	}
	return role
}

func languageLink(tag string) g.Node {
	name := i18n.New("status-page.language", "English").In(tag)
	return g.Group{h.A(h.Href("?lang="+tag), h.Lang(tag), g.Text(name)), g.Text(" · ")}
}
