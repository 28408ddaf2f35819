package web

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestANewTriggerIsNamedAfterItsTitle(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	for _, c := range []struct{ typed, title, want string }{
		{"", "Welcome outsiders!", "welcome-outsiders"},
		{"", "Welcome, outsiders", "welcome-outsiders-2"},
		{"hello", "Welcome outsiders", "hello"},
		{"", "Привет", "done-implementer"},
		{"", "New", "done-implementer-2"},
	} {
		v.edit(t, "new").set("name", c.typed, "title", c.title, "event", "enters", "on.to", "done", "bot", "implementer").send("")
		v.get(t, "/w/acme/triggers/"+c.want).shows(t, "Triggers / "+c.title, "Its name is "+c.want+".")
	}
}

func TestListsSortTriggersByWhatTheyShow(t *testing.T) {
	t.Parallel()
	s := setup(t)
	const count = triggersPerPage + 2
	var want []string
	for i := range count {
		sub := trigger.Subscription{TenantID: "acme", ID: fmt.Sprintf("t%03d", count-i), Revision: 1}
		sub.Title = fmt.Sprintf("%s %03d", []string{"Rule", "rule"}[i%2], i)
		sub.BotID = "implementer"
		require.NoError(t, s.Mem.Subscriptions().Save(t.Context(), &sub))
		want = append(want, ">"+sub.Title+"<")
	}
	v := s.as(t, trigger.RoleViewer)
	title := regexp.MustCompile(`>[Rr]ule \d+<`)
	first := v.get(t, "/w/acme/triggers").Body
	require.Equal(t, want[:triggersPerPage], title.FindAllString(first, -1))
	more := regexp.MustCompile(`\?after=[^"]+`).FindString(first)
	require.Equal(t, want[triggersPerPage:], title.FindAllString(v.get(t, "/w/acme/triggers"+more).Body, -1))
	require.Equal(t, want, title.FindAllString(v.get(t, "/w/acme/runs").Body, -1))
}
