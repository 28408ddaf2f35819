package api

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

const projections = "acme/projections"

func TestRefusedProjections(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	b.board(t, "board-2", "next", "later")
	b.board(t, "board-3", "done")
	spec := func(name, from, to, columns string) string {
		return `{"name":"` + name + `","from":"` + from + `","to":"` + to + `","columns":{` + columns + `}}`
	}
	made := body[Projection](t, b.ask(t, editor, "POST", projections, spec("one", "issues", "board-2", `"todo":"next"`), ""), 201)
	require.Equal(t, map[string]string{"todo": "next"}, made.Columns)
	require.Equal(t, 201, b.ask(t, editor, "POST", projections, spec("two", "board-2", "board-3", `"later":"done"`), "").Status)
	for _, c := range []struct{ spec, field string }{
		{spec("x", "s3cret", "board-2", `"todo":"next"`), "body.from"},
		{spec("x", "issues", "s3cret", `"todo":"next"`), "body.to"},
		{spec("x", "issues", "issues", `"todo":"done"`), "body.to"},
		{spec("x", "issues", "board-3", ``), "body.columns"},
		{spec("x", "issues", "board-3", `"s3cret":"done"`), "body.columns"},
		{spec("x", "issues", "board-3", `"todo":"s3cret"`), "body.columns.todo"},
		{spec("x", "issues", "board-3", `"todo":"done","done":"done"`), "body.columns"},
		{spec("x", "issues", "board-3", `"todo":{"$ne":""}`), "body.columns.todo"},
		{spec("x", "issues", "board-2", `"done":"next"`), "body.from, to"},     // the second one between these
		{spec("x", "board-2", "issues", `"next":"done"`), "body.columns.next"}, // a card would not come to rest
		{spec("x", "board-3", "issues", `"done":"todo"`), "body.from, to"},     // a cycle over three boards
		{strings.Replace(spec("x", "issues", "board-3", `"todo":"done"`), "{", `{"disabled":"s3cret",`, 1), "body.disabled"},
	} {
		requireRefused(t, b.ask(t, editor, "POST", projections, c.spec, ""), 422, c.field)
	}
	all, err := b.Mem.Projections().List(t.Context(), "acme")
	require.NoError(t, err)
	require.Len(t, all, 2)
	// Its board is deleted. The projection reports that and can't be enabled.
	at := projections + "/" + made.Name
	require.Equal(t, 200, b.ask(t, editor, "POST", at+"/disable", "", "").Status)
	require.NoError(t, b.Mem.Boards().Delete(t.Context(), "acme", "board-2", 1))
	require.Equal(t, []string{"to"}, body[Projection](t, b.ask(t, editor, "GET", at, "", ""), 200).Dangling)
	requireRefused(t, b.ask(t, editor, "POST", at+"/enable", "", ""), 409, "to")
}

// Of two projections that are saved concurrently and form a cycle, at most one stays.
func TestProjectionsThatMakeACircleTogether(t *testing.T) {
	t.Parallel()
	b := setup(t)
	ctx := t.Context()
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	for _, id := range []string{"x", "y", "z"} {
		b.board(t, id, "todo")
	}
	save := func(name, from, to string) *trigger.Projection {
		p := &trigger.Projection{TenantID: "acme", ID: name, Revision: 1, ProjectionSpec: trigger.ProjectionSpec{FromBoardID: from, ToBoardID: to, Columns: map[string]string{"todo": "todo"}}}
		require.NoError(t, b.Mem.Projections().Save(ctx, p))
		return p
	}
	save("xy", "x", "y")
	spec := func(name, from, to string) string {
		return `{"name":"` + name + `","from":"` + from + `","to":"` + to + `","columns":{"todo":"todo"}}`
	}
	// One is saved between the check and the save of the other.
	var once sync.Once
	b.Store.On("ProjectionSave", func(context.Context) error {
		once.Do(func() { save("yz", "y", "z") })
		return nil
	})
	a := b.ask(t, editor, "POST", projections, spec("zx", "z", "x"), "")
	requireRefused(t, a, 409)
	require.Contains(t, a.problem(t).Detail, "at the same time")
	names := func() (out []string) {
		all, err := b.Mem.Projections().List(ctx, "acme")
		require.NoError(t, err)
		for i := range all {
			out = append(out, all[i].Name())
			others := append(append([]trigger.Projection{}, all[:i]...), all[i+1:]...)
			require.NoError(t, trigger.CheckProjections(others, &all[i]))
		}
		return out
	}
	require.Equal(t, []string{"xy", "yz"}, names())

	// An edit is undone.
	b.Store.Heal()
	require.NoError(t, b.Mem.Projections().Delete(ctx, "acme", "yz", 1))
	b.board(t, "w", "todo")
	was := save("zw", "z", "w")
	b.Store.On("ProjectionSave", func(context.Context) error {
		b.Store.Heal()
		save("yz", "y", "z")
		return nil
	})
	requireRefused(t, b.ask(t, editor, "PUT", projections+"/zw", spec("zw", "z", "x"), `"1"`), 409)
	now, err := b.Mem.Projections().Get(ctx, "acme", "zw")
	require.NoError(t, err)
	was.Revision = 3
	require.Equal(t, was, now)
	require.Equal(t, []string{"xy", "yz", "zw"}, names())

	// Many concurrent saves, none of which conflicts with what is stored.
	b.Store.Heal()
	for _, name := range []string{"xy", "yz"} {
		require.NoError(t, b.Mem.Projections().Delete(ctx, "acme", name, 1))
	}
	var wg sync.WaitGroup
	for _, s := range []string{spec("a", "x", "y"), spec("b", "y", "z"), spec("c", "z", "x")} {
		for range 3 {
			wg.Go(func() { b.ask(t, editor, "POST", projections, s, "") })
		}
	}
	wg.Wait()
	names()
}
