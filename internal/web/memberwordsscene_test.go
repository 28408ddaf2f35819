package web

import (
	"context"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// wordsTriggers are the members' triggers of wordsSite. Each gets the name m-slug-KEY.
var wordsTriggers = map[string]string{
	"tell":     `"on":{"board":"$site","to":"$done"},"bot":"m-slack"`,
	"echo":     `"on":{"board":"$site","kinds":["card.labeled"]},"bot":"m-slack-2"`,
	"text":     `"on":{"board":"$site","kinds":["card.labeled"]},"bot":"m-slack","args":{"text":"${actor.display_name} labeled it"}`,
	"fail":     `"on":{"board":"$site","to":"$done"},"if":{"assignees":["$mona"]},"bot":"m-broken"`,
	"unclear":  `"on":{"board":"$site","to":"$done"},"bot":"m-unclear"`,
	"down":     `"on":{"board":"$site","to":"$done"},"bot":"m-down"`,
	"order":    `"on":{"board":"$site","to":"$done"},"bot":"m-down","order":"trigger"`,
	"rest":     `"on":{"board":"$site","to":"$done"},"bot":"m-webhook-2"`,
	"work":     `"on":{"board":"$site","to":"$done"},"bot":"m-webhook"`,
	"offered":  `"on":{"board":"$site","to":"$done"},"bot":"slug-archive"`,
	"gone":     `"on":{"board":"$site","kinds":["card.commented"]},"do":{"add_labels":["$evil"]}`,
	"poison":   `"on":{"board":"$site","kinds":["card.commented"]},"when":"card.labels[9] == 'a'","bot":"m-slack"`,
	"ask":      `"on":{"board":"$site","to":"$done"},"approve":true,"bot":"m-slack"`,
	"triage":   `"on":{"board":"$site","kinds":["card.labeled"],"actors":["$mona"]},"if":{"labels_all":["$bug"]},"do":{"move":"$ice","assign":["$eve","$left"]}`,
	"rival":    `"on":{"board":"$site","kinds":["card.labeled"]},"if":{"labels_all":["$bug"]},"do":{"move":"$todo","comment":"Back"}`,
	"spend":    `"on":{"board":"$site"},"if":{"labels_all":["$old"]},"consume":["$old"],"bot":"m-slack"`,
	"spend-2":  `"on":{"board":"$site"},"if":{"labels_all":["$old"]},"consume":["$old"],"bot":"m-slack-2"`,
	"never":    `"on":{"board":"$site","to":"$todo"},"if":{"labels_all":["$bug"],"labels_none":["$bug"]},"bot":"m-slack"`,
	"removal":  `"on":{"board":"$site","kinds":["card.unlabeled"]},"if":{"labels_none":["$bug"]},"bot":"m-slack"`,
	"assigned": `"on":{"board":"$site","kinds":["card.assigned"]},"if":{"assignees":["$mona"]},"bot":"m-slack"`,
	"ping":     `"on":{"board":"$site","kinds":["card.labeled"]},"if":{"labels_all":["m-tidy"]},"do":{"remove_labels":["m-tidy"]}`,
	"pong":     `"on":{"board":"$site","kinds":["card.unlabeled"]},"do":{"add_labels":["m-tidy"]}`,
	"storm":    `"on":{"board":"$site","kinds":["card.created"]},"max_per_minute":1,"bot":"m-slack"`,
	"daily":    `"on":{"board":"$site","kinds":["card.labeled"]},"max_per_card":1,"bot":"m-slack"`,
	"paused":   `"on":{"board":"$site","kinds":["card.created"]},"do":{"comment":"Hello"}`,
	"off":      `"disabled":true,"on":{"board":"$site","kinds":["card.created"]},"bot":"m-slack"`,
	"nudge":    `"on":{"board":"$site"},"if":{"columns":["$todo"]},"idle":"3d","do":{"add_labels":["$bug"],"comment":"@${card.assignees} Any news?"}`,
	"leave":    `"on":{"board":"$site"},"if":{"columns":["$todo"]},"for":"2d","bot":"m-slack"`,
	"soon":     `"on":{"board":"$site"},"if":{"columns":["$todo"]},"for":"1m","bot":"m-slack"`,
	"approved": `"on":{"board":"$site"},"if":{"columns":["$todo"]},"for":"4d","approve":true,"bot":"m-webhook"`,
	"weekly":   `"on":{"schedule":"0 9 * * 1","board":"$site"},"digest":true,"bot":"m-slack"`,
	"each":     `"on":{"schedule":"0 9 * * 3","board":"$site"},"bot":"m-slack-2"`,
	"check":    `"on":{"schedule":"0 9 * * 2","board":"$site"},"do":{"unassign":["$mona"]}`,
	"clock":    `"on":{"schedule":"0 9 * * 4"},"bot":"m-slack"`,
	"local":    `"on":{"board":"notes","to":"done"},"bot":"m-slack"`,
}

// wordsSite is a hexSite with all that can happen to members' triggers. Every name that members must not read has the
// word slug, or a hyphen before its number.
func wordsSite(t *testing.T) *hexSite {
	t.Helper()
	s := newHexSite(t)
	s.website.Labels = append(s.website.Labels, tracker.BoardLabel{ID: "m-tidy", Name: "Tidy"})
	s.declare()
	s.post(s.editor, "/boards", `{"name":"notes","columns":[{"id":"todo"},{"id":"done","terminal":true}]}`)
	s.post(s.editor, "/bots", `{"name":"slug-archive","url":"https://app.example/archive","for_members":true,"title":"Archive the card"}`)
	s.post(s.editor, "/bots", `{"name":"slug-billing","url":"https://app.example/billing"}`)
	s.post(s.editor, "/bots", `{"name":"slug-banners","url":"https://app.example/banners"}`)
	for name, spec := range map[string]string{
		"sync":    `"feed":true,"bot":"app"`,
		"banners": `"on":{"kinds":["triggerd.problem_opened"]},"bot":"slug-banners"`,
		"label":   `"on":{"board":"$site","to":"$ice"},"do":{"add_labels":["$old"]}`,
		"bill":    `"on":{"board":"$site","to":"$done"},"bot":"slug-billing"`,
	} {
		s.post(s.editor, "/subscriptions", `{"name":"slug-`+name+`",`+spec+`}`)
	}
	for name, spec := range map[string]string{
		"m-slack": `"kind":"slack"`, "m-slack-2": `"kind":"slack"`, "m-broken": `"replay":"safe"`, "m-down": `"replay":"safe"`,
		"m-unclear": `"replay":"unsafe"`, "m-webhook": `"reports":true`, "m-webhook-2": `"replay":"safe"`, "m-webhook-3": `"replay":"safe"`,
	} {
		s.post(s.member, "/bots", `{"name":"`+name+`","url":"https://customer.example/hook",`+spec+`}`)
	}
	for name, spec := range wordsTriggers {
		s.post(s.member, "/subscriptions", `{"name":"m-slug-`+name+`",`+spec+`}`)
	}
	s.post(s.member, "/subscriptions/m-slug-paused/pause", `{}`)
	s.do(t, s.member, http.MethodPut, "/bots/m-webhook-2/pause", `{}`, nil)
	for _, key := range []string{"$one", "$two", "$tri", "$gone"} {
		s.change(key, `"create":{"board":"$site","column":"$todo","title":"Door","assignees":["$mona"]}`)
	}
	s.change("$one", `"display_name":"NW-1","add_labels":["$bug"]`)
	s.change("$two", `"move":"$done"`)
	s.change("$gone", `"move":"$done"`)
	s.change("$gone", `"delete":true`)
	s.change("$tri", `"comment":"Hello"`)
	s.change("$tri", `"add_labels":["m-tidy"]`)
	s.post(s.member, "/cards", `{"board":"notes","column":"todo","title":"Note"}`)
	s.post(s.editor, "/subscriptions/m-slug-weekly/run", `{}`)
	s.post(s.editor, "/subscriptions/m-slug-each/run", `{"all":true}`)
	s.post(s.editor, "/subscriptions/m-slug-clock/run", `{}`)
	s.post(s.editor, "/subscriptions/m-slug-tell/pause", `{}`)
	s.do(t, s.member, http.MethodDelete, "/subscriptions/m-slug-gone", "", nil)
	s.website.Columns = slices.Delete(s.website.Columns, 1, 2)
	s.website.People = s.website.People[:2]
	s.website.Labels = slices.Delete(s.website.Labels, 2, 3)
	s.declare()
	time.Sleep(3 * time.Minute) // for a timer, and until waits are problems
	s.settle()
	return s
}

// limitRuns sets the members' runs_per_month.
func (s *hexSite) limitRuns(ctx context.Context, runs int) {
	tenant, err := s.Mem.Tenants().Get(ctx, "", "acme")
	require.NoError(s.t, err)
	tenant.MemberLimits.RunsPerMonth = trigger.LimitOf(runs)
	tenant.Revision++
	require.NoError(s.t, s.Mem.Tenants().Save(ctx, tenant))
}
