package api

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestDanglingOf(t *testing.T) {
	t.Parallel()
	const bot, gone = "fixer~aaaaaa", "fixer~bbbbbb"
	column := func(ids ...string) (out []tracker.Column) {
		for _, id := range ids {
			out = append(out, tracker.Column{ID: id})
		}
		return out
	}
	boards := []tracker.Board{{ID: "b1", BoardSpec: tracker.BoardSpec{Columns: column("todo", "done")}}, {ID: "b2", BoardSpec: tracker.BoardSpec{Columns: column("next")}}}
	refs := &config.References{Boards: config.ByName(boards), Bots: config.ByName([]trigger.Bot{{ID: bot}})}
	sub := func(s trigger.Subscription) []string {
		if s.BotID == "" {
			s.BotID = bot
		}
		return config.Dangling(refs, &config.Subscriptions, &s)
	}
	for name, c := range map[string]struct{ want, got []string }{
		"all there": {nil, sub(trigger.Subscription{
			SubscriptionSpec: trigger.SubscriptionSpec{
				On: trigger.EventFilter{BoardID: "b1", From: "todo", To: "done", Actors: []string{"mona", "token:ci", bot}},
				If: trigger.Conditions{Columns: []string{"todo", "done"}}, ToColumn: "done",
			},
		})},
		"each column, of its board": {[]string{"on.from", "on.to", "if.columns[1]", "to_column"}, sub(trigger.Subscription{
			SubscriptionSpec: trigger.SubscriptionSpec{
				On: trigger.EventFilter{BoardID: "b1", From: "next", To: "next"}, If: trigger.Conditions{Columns: []string{"todo", "next"}},
				ToColumn: "next",
			},
		})},
		"a board that is gone":        {[]string{"on.board"}, sub(trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{On: trigger.EventFilter{BoardID: "b9", To: "done"}}})},
		"a bot that is gone":          {[]string{"on.actors[1]", "bot"}, sub(trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{BotID: "bot-9", On: trigger.EventFilter{Actors: []string{"mona", gone}}}})},
		"a projection that is whole":  {nil, config.Dangling(refs, &config.Projections, &trigger.Projection{ProjectionSpec: trigger.ProjectionSpec{FromBoardID: "b1", ToBoardID: "b2", Columns: map[string]string{"todo": "next"}}})},
		"a projection without ends":   {[]string{"from", "to"}, config.Dangling(refs, &config.Projections, &trigger.Projection{ProjectionSpec: trigger.ProjectionSpec{FromBoardID: "b8", ToBoardID: "b9", Columns: map[string]string{"a": "b"}}})},
		"a projection, columns gone":  {[]string{"columns.todo", "columns.y"}, config.Dangling(refs, &config.Projections, &trigger.Projection{ProjectionSpec: trigger.ProjectionSpec{FromBoardID: "b1", ToBoardID: "b2", Columns: map[string]string{"todo": "x", "y": "next"}}})},
		"a hook that is whole":        {nil, config.Dangling(refs, &config.Hooks, &trigger.Hook{HookSpec: trigger.HookSpec{BoardID: "b1", Columns: trigger.HookColumns{Open: "todo", Closed: "done"}}})},
		"a hook without its columns":  {[]string{"columns.open", "columns.closed"}, config.Dangling(refs, &config.Hooks, &trigger.Hook{HookSpec: trigger.HookSpec{BoardID: "b2", Columns: trigger.HookColumns{Open: "todo", Closed: "done"}}})},
		"a hook of a board that went": {[]string{"board"}, config.Dangling(refs, &config.Hooks, &trigger.Hook{HookSpec: trigger.HookSpec{BoardID: "b9", Columns: trigger.HookColumns{Open: "todo", Closed: "done"}}})},
	} {
		require.Equal(t, c.want, c.got, name)
	}

	l := &links{
		refs:          refs,
		hooks:         []trigger.Hook{{ID: "h1", HookSpec: trigger.HookSpec{BoardID: "b1", Columns: trigger.HookColumns{Open: "todo", Closed: "gone"}}}},
		subscriptions: []trigger.Subscription{{ID: "s1", SubscriptionSpec: trigger.SubscriptionSpec{BotID: bot, On: trigger.EventFilter{BoardID: "b2"}}}},
	}
	refs.Projections = []trigger.Projection{{ID: "p1", ProjectionSpec: trigger.ProjectionSpec{FromBoardID: "b1", ToBoardID: "b2"}}}
	require.Equal(t, []Dangling{{"hook", "h1", "columns.closed"}}, l.dangling())
	require.Equal(t, []Dangling{{"subscription", "s1", "on.board"}, {"projection", "p1", "to"}},
		l.danglingAfter(func(l *links) { delete(l.refs.Boards, "b2") }), "what dangled before is not the change's")
}
