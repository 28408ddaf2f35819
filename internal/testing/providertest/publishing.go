package providertest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Repository is a private repository of a forge, with the branches main and work. The account robot may write to
// it, mona may review, and outsider has no access.
type Repository struct {
	Provider, Server, Name string
	// Token is robot's, and ReaderToken may not write.
	Token, ReaderToken string
	// Merge merges a pull request, and deletes its branch. It is called after mona was asked for a review twice.
	Merge func(number int64)
}

// Publishing is the suite for a provider.Forge. It sets a variable, so the test must not be parallel.
func Publishing(t *testing.T, r Repository) {
	t.Helper()
	f := signsIn(t, r)
	head := provider.Head{Repository: r.Name, Branch: "work"}
	must := func(pull *provider.Pull, err error) *provider.Pull {
		require.NoError(t, err)
		return pull
	}
	require.Nil(t, must(f.Find(t.Context(), r.Name, head)))
	require.Nil(t, must(f.Get(t.Context(), r.Name, 99)))
	params := provider.OpenParams{Repository: r.Name, Head: head, Base: "main", Title: "a", Body: "b"}
	pull := must(f.Open(t.Context(), params))
	repository, number := provider.ParsePull(pull.URL)
	require.Equal(t, r.Name, repository, "the server must recognize the link")
	require.Equal(t, &provider.Pull{Number: number, URL: pull.URL, Title: "a", Body: "b", Head: head, Base: "main", State: tracker.PullOpen}, pull)
	require.True(t, f.Has(pull.URL))
	require.False(t, f.IsAttachment(pull.URL))
	require.Equal(t, pull, must(f.Open(t.Context(), params)), "a repeated request opens no second one")

	editsAndRequestsReviews(t, f, r.Name, pull)
	r.Merge(number)
	merged := must(f.Find(t.Context(), r.Name, head))
	require.True(t, merged.Ended())
	require.Equal(t, tracker.PullMerged, merged.State)
}

func signsIn(t *testing.T, r Repository) provider.Publisher {
	t.Helper()
	f, err := providers.Discover(t.Context(), r.Server)
	require.NoError(t, err)
	require.Equal(t, r.Provider, f.Info().Name)
	for _, token := range []string{"not-a-valid-one", r.ReaderToken} {
		t.Setenv(provider.TokenEnv, token)
		_, err = f.SignIn(t.Context(), r.Name)
		require.ErrorContains(t, err, provider.TokenEnv)
		require.NotContains(t, err.Error(), token)
	}
	t.Setenv(provider.TokenEnv, r.Token)
	account, err := f.SignIn(t.Context(), r.Name)
	require.NoError(t, err)
	require.Equal(t, provider.Account{Login: "robot", Repository: r.Name}, account)
	page, err := f.Page(t.Context(), r.Name)
	require.NoError(t, err)
	require.Equal(t, r.Server+"/"+r.Name, page)
	_, err = f.Page(t.Context(), r.Name+"-missing")
	require.ErrorIs(t, err, provider.ErrDenied)
	return f
}

func editsAndRequestsReviews(t *testing.T, f provider.Publisher, repository string, pull *provider.Pull) {
	t.Helper()
	for _, step := range []struct{ edit, want provider.PullText }{
		{provider.PullText{}, provider.PullText{Title: "a", Body: "b"}},
		{provider.PullText{Title: "c"}, provider.PullText{Title: "c", Body: "b"}},
		{provider.PullText{Body: "d"}, provider.PullText{Title: "c", Body: "d"}},
		{provider.PullText{Title: "e\u2060e", Body: "f\n\n\u2060<g>"}, provider.PullText{Title: "e\u2060e", Body: "f\n\n\u2060<g>"}},
	} {
		require.NoError(t, f.Edit(t.Context(), repository, pull.Number, step.edit))
		stored, err := f.Get(t.Context(), repository, pull.Number)
		require.NoError(t, err)
		require.Equal(t, step.want, provider.PullText{Title: stored.Title, Body: stored.Body})
	}
	require.ErrorContains(t, f.Edit(t.Context(), repository, 99, provider.PullText{Title: "a"}), "with 404")
	for range 2 {
		require.NoError(t, f.RequestReview(t.Context(), repository, pull.Number, "mona"))
	}
	for _, login := range []string{"robot", "outsider"} {
		require.ErrorContains(t, f.RequestReview(t.Context(), repository, pull.Number, login), "with 422", login)
	}
}
