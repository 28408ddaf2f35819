package providertest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestTheLabelsOfSeveralTriggersShareARequest(t *testing.T) {
	t.Parallel()
	keepHouseOn(t, "github", byWebhooks, func(t *testing.T, h *housekeeping) {
		for n := range 12 {
			h.rule(fmt.Sprintf(`name: area-%d, on: {board: conformance, cards: pull_requests, kinds: [pull_request.pushed]}, do: {add_labels: [area-%[1]d]}`, n))
		}
		repo := h.github.Repo("octo/hello")
		pull := repo.OpenPull(writer, githubtest.IssueSpec{})
		time.Sleep(soon)
		require.Len(t, pull.Labels(), 12)
		require.LessOrEqual(t, h.github.Count("issues/add-labels"), 6, "the first five need not wait for others")
		require.Zero(t, h.reported(tracker.KindLabeled), "echoes")

		h.github.Intercept(func(r githubtest.Request) *githubtest.Answer {
			if r.Operation == "issues/add-labels" && strings.Contains(fmt.Sprint(r.Body), "area-7") {
				return &githubtest.Answer{Status: http.StatusUnprocessableEntity}
			}
			return nil
		})
		pull = repo.OpenPull(writer, githubtest.IssueSpec{})
		time.Sleep(catchUp)
		require.Len(t, pull.Labels(), 11, "a rejected label holds up no other")
		require.Contains(t, h.check(), "1 change not written")
	})
}
