package providers_test

import (
	"net/http"
	"testing"

	"github.com/triggerd/triggerd/internal/testing/lineartest"
	"github.com/triggerd/triggerd/internal/testing/providertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

type linearIssue struct{ *lineartest.Issue }

func (i linearIssue) State() (s providertest.State) {
	s.Status, _, s.Labels, s.Comments = i.Fields()
	return s
}

func (i linearIssue) BlockBy(other providertest.Issue) { i.Relate("blocks", other.(linearIssue).Issue) }

func (i linearIssue) Merge(url string) { i.Attach(url, "closes", "merged") }

var _ providertest.Related = linearIssue{}

func linearWebhooks(s *lineartest.Server) (all []providertest.Webhook) {
	s.Flush(providertest.Secret, func(header http.Header, body []byte) {
		all = append(all, providertest.Webhook{Header: header, Body: body})
	})
	return all
}

func TestLinearConforms(t *testing.T) {
	t.Parallel()
	providertest.Run(t, func(t *testing.T) providertest.Subject {
		s := lineartest.New(t)
		return providertest.Subject{
			Spec:     trigger.HookSpec{Provider: "linear", Server: s.URL, Repositories: []string{"ENG"}, Blockers: new(true), LinkPullRequests: true},
			Token:    lineartest.Token,
			Open:     func(title string) providertest.Issue { return linearIssue{s.Open("ENG", title)} },
			Webhooks: func() []providertest.Webhook { return linearWebhooks(s) },
		}
	})
}
