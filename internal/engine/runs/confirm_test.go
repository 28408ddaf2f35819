package runs

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW16_AConfirmationFollowsItsPost(t *testing.T) {
	t.Parallel()
	asked := time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC)
	numbered := trigger.Posted{Asked: 4, Question: trigger.Post{ID: 100, Digest: "d"}, At: asked.Add(5 * time.Second)}
	named := trigger.Posted{Asked: 4, Question: trigger.Post{Ref: "5e-1", Digest: "d"}, At: numbered.At}
	sending := trigger.Posted{Asked: 4, Question: trigger.Post{Began: asked}}
	for name, tc := range map[string]struct {
		posted trigger.Posted
		// stored, if set, replaces posted after a second.
		stored    trigger.Posted
		id, via   string
		writtenAt time.Duration
		want      bool
	}{
		"a higher id, whatever the clock": {posted: numbered, id: "gitea-101", writtenAt: -time.Hour, want: true},
		"a lower id, whatever the clock":  {posted: numbered, id: "gitea-99", writtenAt: time.Hour},
		"an id of another tracker":        {posted: numbered, id: "github-999", via: "2", writtenAt: 4 * time.Second},
		"before a post without a number":  {posted: named, id: "linear-5e-7", writtenAt: 4 * time.Second},
		"after a post without a number":   {posted: named, id: "linear-5e-0", writtenAt: 6 * time.Second, want: true},
		"only the previous question":      {posted: trigger.Posted{Asked: 2, Question: numbered.Question}, id: "gitea-101", writtenAt: time.Hour},
		"before the id is stored":         {posted: sending, stored: numbered, id: "gitea-101", want: true},
		"a post that hangs":               {posted: sending, id: "gitea-101", writtenAt: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				ctx, store := t.Context(), boardmem.New()
				require.NoError(t, store.Hooks().Save(ctx, &trigger.Hook{TenantID: "acme", ID: "hook", Revision: 1, HookSpec: trigger.HookSpec{Comments: new(true)}}))
				row := &trigger.Effect{
					TenantID: "acme", ID: trigger.EffectID(trigger.EventID("acme", 1), "ship"), SubscriptionID: "ship", HookID: "hook",
					Run: &trigger.Run{Confirm: true, Steps: []trigger.RunStep{{N: 4, At: asked}}},
				}
				progress := []trigger.Effect{{TenantID: "acme", ID: row.ProgressID(), State: trigger.StateClaimed, ClaimID: "c", Posted: tc.posted}}
				_, err := store.EffectMaterialize(ctx, "acme", progress)
				require.NoError(t, err)
				if tc.stored.Asked != 0 {
					time.AfterFunc(time.Second, func() { _ = store.EffectUpdate(ctx, progress[0].Fence(), trigger.PostedStep(tc.stored)) })
				}
				e := &trigger.Event{BoardEvent: tracker.BoardEvent{
					At: asked.Add(time.Minute), TrackerAt: asked.Add(tc.writtenAt), CommentID: tc.id, Actor: tracker.Actor{Via: "hook:hook" + tc.via},
				}}
				follows, err := New(Params{Store: store}).followsQuestion(ctx, e, row)
				require.NoError(t, err)
				require.Equal(t, tc.want, follows)
			})
		})
	}
}
