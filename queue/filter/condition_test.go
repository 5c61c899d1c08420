package filter

import (
	"errors"
	"io"
	"reflect"
	"strings"
	"testing"
)

// ruleOf is a rule with several conditions, each written as for ruleAbout.
func ruleOf(action string, conditions ...string) Rule {
	var list []Condition
	for _, text := range conditions {
		r := ruleAbout(text)
		list = append(list, Condition{r.Field, r.Header, r.Pattern})
	}
	all := JoinConditions(list)
	return Rule{ID: "r", Action: action, Field: all.Field, Header: all.Header, Pattern: all.Pattern}
}

func TestAllConditionsMustHold(t *testing.T) {
	for _, tc := range []struct {
		conditions []string
		want       bool
	}{
		{[]string{"sender example.org", "subject tiền thưởng"}, true},
		{[]string{"sender example.net", "subject tiền thưởng"}, false},
		{[]string{"sender example.org", "subject tiền phạt"}, false},
		{[]string{"subject tiền", "subject năm"}, true},
		{[]string{"subject tiền", "subject tháng"}, false},
		{[]string{"client 192.0.2.7", "recipient example.test"}, true},
		{[]string{"client 192.0.2.7", "recipient example.net"}, false},
		{[]string{"body trúng thưởng", "attachment .exe"}, true},
		{[]string{"body trúng thưởng", "attachment .pdf"}, false},
		{[]string{"header:X-Campaign 2026", "from ngan-hang.example", "header:* *", "body treasure"}, true},
		{[]string{"header:X-Campaign 2025", "from ngan-hang.example", "header:* *", "body treasure"}, false},
	} {
		s, m := rules(t, ruleOf(Block, tc.conditions...)), message(t, mixed)
		got := check(t, s, m)
		e, err := s.Explain(t.Context(), m)
		if (got.Action == Reject) != tc.want || err != nil || !reflect.DeepEqual(e.Verdict, got) || (len(e.Matches) == 1) != tc.want {
			t.Errorf("%q: %+v, explained as %+v, %v", tc.conditions, got, e, err)
		}
	}
}

// What a rule of several conditions is kept as says the same to people and to programs; no other rule looks like it.
func TestConditionsAsText(t *testing.T) {
	list := []Condition{{Field: FieldSender, Pattern: "*@example.org"}, {FieldHeader, "X-Mailer", "a\n  and b"}, {Field: FieldSubject, Pattern: "hóa đơn"}}
	all := JoinConditions(list)
	if want := (Condition{Field: FieldAll, Pattern: "sender *@example.org  and header:X-Mailer a and b  and subject hóa đơn"}); all != want {
		t.Errorf("kept as %+v", all)
	}
	list[1].Pattern = "a and b"
	if got := (Rule{Field: all.Field, Pattern: all.Pattern}).Conditions(); !reflect.DeepEqual(got, list) {
		t.Errorf("read as %+v", got)
	}
	one := Condition{Field: FieldBody, Pattern: "a  and subject b"}
	if got := (Rule{Field: one.Field, Pattern: one.Pattern}).Conditions(); JoinConditions([]Condition{one}) != one || !reflect.DeepEqual(got, []Condition{one}) {
		t.Errorf("a single one: %+v", got)
	}
}

func TestExplainNamesEachCondition(t *testing.T) {
	e, err := rules(t, ruleOf(Park, "sender example.org", "subject tien thuong")).Explain(t.Context(), message(t, mixed))
	if err != nil || len(e.Matches) != 1 || e.Matches[0].Where != "sender and header Subject" || e.Matches[0].Excerpt != "<Tin.Tuc@example.org> and Tiền thưởng cuối năm" {
		t.Errorf("%+v, %v", e, err)
	}
}

func TestConditionsThatAreRefused(t *testing.T) {
	many := make([]string, MaxConditions+1)
	for i := range many {
		many[i] = "body x"
	}
	long := strings.Repeat("x", MaxPatternBytes)
	for want, r := range map[string]Rule{
		"9 conditions, the limit is 8":          ruleOf(Block, many...),
		"bytes in total, the limit is 1000":     ruleOf(Block, "body "+long, "body "+long, "body "+long, "body "+long),
		"a pattern is required":                 ruleOf(Block, "sender example.org", "subject"),
		`field "all": use client`:               ruleOf(Block, "sender example.org", "all body x"),
		"must be given in a condition":          {ID: "r", Action: Block, Field: FieldAll, Header: "Subject", Pattern: "body x"},
		`client "example.org": use an IP addre`: ruleOf(Block, "body x", "client example.org"),
		"only wildcards":                        ruleOf(Block, "body x", "subject *"),
	} {
		_, err := Compile([]Rule{r})
		if alone := r.Check(); !errors.Is(err, ErrRule) || !strings.Contains(err.Error(), want) || !errors.Is(alone, ErrRule) {
			t.Errorf("%v and %v, expected %q", err, alone, want)
		}
	}
}

// The content is not read for a rule whose envelope is another one, nor its texts for one whose subject is another.
func TestContentIsReadOnlyForRulesThatMayMatch(t *testing.T) {
	for _, tc := range []struct {
		rule  Rule
		opens int
	}{
		{ruleOf(Allow, "sender example.net", "body x"), 0},
		{ruleOf(Allow, "sender example.org", "client 192.0.2.7"), 0},
		{ruleOf(Block, "subject other", "body x"), 1},
		{ruleOf(Block, "subject tien", "body x"), 3},
	} {
		m, opens := message(t, mixed), 0
		open := m.Open
		m.Open = func() (io.ReadCloser, error) { opens++; return open() }
		check(t, rules(t, tc.rule), m)
		if opens != tc.opens {
			t.Errorf("%s: the content was opened %d times", tc.rule.Pattern, opens)
		}
	}
}

// At RCPT the content is not known: a rule that needs it refuses nobody there.
func TestEnvelopeOfSeveralConditions(t *testing.T) {
	if got := check(t, rules(t, ruleOf(Block, "sender example.org", "body x")).Envelope(), message(t, "")); got.Action != Accept {
		t.Errorf("%+v", got)
	}
	if got := check(t, rules(t, ruleOf(Block, "sender example.org", "recipient example.test")).Envelope(), message(t, "")); got.Action != Reject {
		t.Errorf("%+v", got)
	}
}
