package providertest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestGiteasImportKnowsItsSizeAfterOnePage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newVirtualWorld(t, standIns["gitea"], byPolls)
		for i := range 45 {
			w.open(fmt.Sprint("Issue ", i))
		}
		progress := make(chan trigger.HookImport, 1)
		gitea := w.transport
		w.transport = roundTripper(func(r *http.Request) (*http.Response, error) {
			isSecondPage := strings.HasSuffix(r.URL.Path, "/issues") && r.URL.Query().Get("page") == "2"
			if isSecondPage && len(progress) == 0 {
				progress <- w.follow().Import
			}
			return gitea.RoundTrip(r)
		})
		w.connect()
		got := <-progress
		require.Equal(t, 20, got.Done)
		require.Equal(t, 45, got.Total)
	})
}
