package gitea_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/gitea"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const busyFor = 5 * time.Second

// busyServer responds late to the edit of an issue.
type busyServer struct{ body string }

func (s busyServer) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodPatch {
		time.Sleep(busyFor)
	}
	response := httptest.NewRecorder()
	response.Header().Set("Date", time.Now().UTC().Format(http.TimeFormat))
	response.Body.WriteString(s.body)
	return response.Result(), nil
}

func TestASlowWriteOfTheStateHasTheTimeOfItsChange(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			state, field  string
			changed, want time.Duration
		}{
			{"closed", "closed_at", time.Second, time.Second},
			{"open", "updated_at", time.Second, time.Second},
			{"closed", "closed_at", -time.Minute, busyFor}, // a person had closed it
		} {
			start := time.Now()
			server := busyServer{fmt.Sprintf(`{%q: %q}`, c.field, start.Add(c.changed).Format(time.RFC3339))}
			hook := &trigger.Hook{HookSpec: trigger.HookSpec{Provider: "gitea", Server: "https://git.example.com"}}
			writer, ok := gitea.Gitea.Client(provider.Conn{Hook: hook, Transport: server}).(provider.Writer)
			require.True(t, ok)
			issue := &tracker.External{Repo: "octo/hello", Number: 1}
			written, err := writer.Write(t.Context(), issue, provider.Write{Field: provider.WriteState, Value: c.state})
			require.NoError(t, err)
			assert.Equal(t, c.want, written.At.Sub(start), "%+v", c)
		}
	})
}
