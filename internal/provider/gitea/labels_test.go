package gitea_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/gitea"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func testScopeSpellings(t *testing.T, f *fixture) {
	f.Label(t, "Status/Abandoned")
	connect := func() provider.Step {
		return f.client().(provider.StatusCreator).ConnectStatuses(t.Context(), []string{"Abandoned", "In progress"}, true)[0]
	}
	require.Equal(t, provider.OK, connect().State)
	require.Equal(t, "Status/In progress", f.Labels(t)[1].Name)

	i := f.Open(t, mona, "One")
	i.Label(t, mona, "status/Review")
	require.Equal(t, provider.Failed, connect().State)
	require.Contains(t, connect().Text, "Status/ and status/")
	for _, latest := range []string{"Abandoned", "Review"} {
		name := map[string]string{"Abandoned": "Status/Abandoned", "Review": "status/Review"}[latest]
		i.Unlabel(t, mona, name)
		i.Label(t, mona, name)
		require.Len(t, i.State(t).Labels, 2)
		require.Equal(t, latest, f.read(t, i).Issue.Status.Name)
	}
	_, err := f.client().Write(t.Context(), f.external(i), provider.Write{Field: provider.WriteStatus, Value: tracker.Fold("In progress")})
	require.NoError(t, err)
	require.Equal(t, []string{"Status/In progress"}, i.State(t).Labels)
}

// The label exists only in another of the hook's repositories.
func testNewStatusLabel(t *testing.T, f *fixture) {
	store := boardmem.New()
	require.NoError(t, store.HookStates().Save(t.Context(), &trigger.HookState{
		TenantID: f.hook.TenantID, ID: trigger.HookFollowID(f.hook.ID), Revision: 1, At: store.Now(),
		Follow: &trigger.HookFollow{Statuses: []trigger.HookStatus{{ID: "review", Name: "In QA", Column: "review"}}},
	}))
	f.Label(t, "Status/Blocked")
	i := f.Open(t, mona, "One")
	c := gitea.Gitea.Client(provider.Conn{Hook: f.hook, Token: f.token, Transport: http.DefaultTransport, Store: store})
	_, err := c.Write(t.Context(), f.external(i), provider.Write{Field: provider.WriteStatus, Value: "review"})
	require.NoError(t, err)
	require.Equal(t, []string{"Status/In QA"}, i.State(t).Labels)
	r, err := c.Read(t.Context(), f.external(i), time.Time{})
	require.NoError(t, err)
	require.Equal(t, "review", r.Issue.Status.ID)
}

func testExclusiveLabels(t *testing.T, f *fixture) {
	i := f.Open(t, mona, "One")
	f.Label(t, "size/small")
	for _, name := range []string{"size/large", "kind/bug", "status/Ready"} {
		i.Label(t, mona, name)
	}
	written, err := f.client().Write(t.Context(), f.external(i), provider.Write{Field: provider.WriteLabel, Value: "size/small"})
	require.NoError(t, err)
	require.Len(t, written.Replaced, 1)
	require.Equal(t, "size/large", written.Replaced[0].Name)
	require.ElementsMatch(t, []string{"size/small", "kind/bug", "status/Ready"}, i.State(t).Labels)
}

func testPlainLabels(t *testing.T, f *fixture) {
	i := f.Open(t, mona, "One")
	f.Label(t, "status/Deploy")
	i.Label(t, mona, "status/Ready")
	write := func(name string, off bool) error {
		_, err := f.client().Write(t.Context(), f.external(i), provider.Write{Field: provider.WriteLabel, Value: name, Off: off})
		return err
	}
	requirePermanent(t, write("STATUS/deploy", false))
	requirePermanent(t, write("status/new", false))
	require.NoError(t, write("status/Ready", true))
	require.Equal(t, []string{"status/Ready"}, i.State(t).Labels)
	require.Len(t, f.Labels(t), 2)

	f.Do(t, giteatest.Owner, http.MethodPost, f.Path("labels"), object{"name": "status/not exclusive", "color": "#00aa00"}, nil)
	require.NoError(t, write("status/not exclusive", false), "it stands for no column")
	require.ElementsMatch(t, []string{"status/Ready", "status/not exclusive"}, i.State(t).Labels)
}
