package gitea_test

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/gitea"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ignoredEdit is called instead of an issue's edit, whose response is a success without assignees.
type ignoredEdit func()

func (during ignoredEdit) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method != http.MethodPatch {
		return http.DefaultTransport.RoundTrip(r)
	}
	during()
	return &http.Response{StatusCode: http.StatusCreated, Request: r, Body: io.NopCloser(strings.NewReader(`{"assignees": null}`))}, nil
}

func TestAnIssueThatIsDeletedDuringItsAssignmentIsNotFound(t *testing.T) {
	t.Parallel()
	f := newFixture(t, giteatest.StandIn(t, time.Now))
	i := f.Open(t, mona, "One")
	assign := func(during ignoredEdit) error {
		client := gitea.Gitea.Client(provider.Conn{Hook: f.hook, Token: f.token, Transport: during})
		_, err := client.Write(t.Context(), f.external(i), provider.Write{Field: provider.WriteAssignee, Value: writer})
		return err
	}
	require.ErrorContains(t, assign(func() {}), "the token may not change assignees")
	var failure *trigger.LaunchError
	require.ErrorAs(t, assign(func() { i.Do(t, mona, http.MethodDelete, "", nil, nil) }), &failure)
	require.Equal(t, http.StatusNotFound, failure.Status)
}
