package github

import (
	"encoding/json"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
)

// envelope is what the deliveries of a repository have in common.
type envelope struct {
	Action       string      `json:"action"`
	Repository   *Repository `json:"repository"`
	Sender       User        `json:"sender"`
	Installation *struct{}   `json:"installation"`
}

// snapshot returns a delivery for Merge that shows an issue without reporting a change of it.
func (e *envelope) snapshot(issue *Issue) (*IssueDelivery, error) {
	d := &IssueDelivery{Action: e.Action, Issue: issue, Repository: e.Repository, Sender: e.Sender, Installation: e.Installation}
	if err := d.check(); err != nil {
		return nil, err
	}
	d.clean()
	return d, nil
}

// decode decodes the body of a delivery. Its error is an *InputError.
func decode(body []byte, into any) error {
	if !utf8.Valid(body) {
		return &InputError{"the body is not UTF-8"}
	}
	if err := json.Unmarshal(body, into); err != nil {
		return jsonError(err)
	}
	return nil
}

// repositoryOf returns a repository from the API as deliveries have it.
func repositoryOf(r *githubapi.Repository) *Repository {
	return &Repository{ID: r.ID, FullName: r.FullName, HTMLURL: r.HTMLURL, Private: r.Private}
}

// userOf returns an account from the API as deliveries have it, without its id.
func userOf(a githubapi.Account) User {
	if a.Bot {
		return User{Login: a.Login, Type: typeBot}
	}
	return User{Login: a.Login}
}
