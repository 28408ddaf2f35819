package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestTheTimelineKeepsTheDetailsOfSeveralChanges(t *testing.T) {
	t.Parallel()
	mona := tracker.Actor{Kind: tracker.ActorHuman, ID: "mona", Via: "hub"}
	for want, entry := range map[string]*ops.TimelineEntry{
		"opened the issue and added bug": {
			EventBrief: ops.EventBrief{Kind: tracker.KindCreated, Actor: mona}, ToColumn: "todo",
			Also: []ops.TimelineChange{{Kind: tracker.KindLabeled, Added: []string{"bug"}}},
		},
		"added bug and renamed it to “Crash”": {
			EventBrief: ops.EventBrief{Kind: tracker.KindLabeled, Actor: mona}, Added: []string{"bug"}, Title: "Crash",
			Also: []ops.TimelineChange{{Kind: tracker.KindEdited}},
		},
	} {
		require.Equal(t, want, did(entry, func(id string) strong { return strong(id) }).text())
	}
}
