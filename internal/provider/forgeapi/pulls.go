package forgeapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// findPagesMax is how many pages of pull requests Find reads. Only GitHub can search by branch.
const findPagesMax = 20

// apiPull is a pull request as the API returns it.
type apiPull struct {
	Number   int64  `json:"number"`
	URL      string `json:"html_url"`
	Title    string `json:"title"`
	Body     string `json:"body"`
	State    string `json:"state"`
	MergedAt string `json:"merged_at"`
	Head     struct {
		Ref, Label string
		Repo       struct {
			Name string `json:"full_name"`
		}
	} `json:"head"`
	Base struct{ Ref string } `json:"base"`
}

func (c *Client) translate(p *apiPull) *provider.Pull {
	pull := &provider.Pull{
		Number: p.Number, URL: p.URL, Title: p.Title, Body: p.Body, Base: p.Base.Ref, State: tracker.PullOpen,
		Head: provider.Head{Repository: p.Head.Repo.Name, Branch: c.params.Branch(p.Head.Ref, p.Head.Label)},
	}
	switch {
	case p.MergedAt != "":
		pull.State = tracker.PullMerged
	case p.State == "closed":
		pull.State = tracker.PullClosed
	}
	return pull
}

func labelOf(h provider.Head) string {
	owner, _, _ := strings.Cut(h.Repository, "/")
	return owner + ":" + h.Branch
}

// Get returns a pull request; nil if there is none with that number.
func (c *Client) Get(ctx context.Context, repository string, number int64) (*provider.Pull, error) {
	var pull apiPull
	switch err := c.get(ctx, fmt.Sprintf("/repos/%s/pulls/%d", repository, number), &pull); {
	case HasStatus(err, http.StatusNotFound):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return c.translate(&pull), nil
}

// Find returns the newest pull request of a branch, in any state; nil if there is none.
func (c *Client) Find(ctx context.Context, repository string, head provider.Head) (*provider.Pull, error) {
	query := c.params.FindQuery(labelOf(head))
	for page := 1; page <= findPagesMax; page++ {
		var pulls []apiPull
		if err := c.get(ctx, fmt.Sprintf("/repos/%s/pulls?state=all&%s&page=%d", repository, query, page), &pulls); err != nil || len(pulls) == 0 {
			return nil, err
		}
		for i := range pulls {
			if pull := c.translate(&pulls[i]); pull.BranchIn(head.Repository) == head.Branch {
				return pull, nil
			}
		}
	}
	return nil, nil
}

// Open opens a pull request, or returns the one that the branch already has. Forges reject a second open one.
func (c *Client) Open(ctx context.Context, p provider.OpenParams) (*provider.Pull, error) {
	head := p.Head.Branch
	if !strings.EqualFold(p.Head.Repository, p.Repository) {
		head = labelOf(p.Head)
	}
	body, err := json.Marshal(map[string]string{"head": head, "base": p.Base, "title": p.Title, "body": p.Body})
	if err != nil {
		return nil, err
	}
	var pull *apiPull
	err = retrying(ctx, func() error {
		pull = &apiPull{}
		return c.Send(ctx, http.MethodPost, "/repos/"+p.Repository+"/pulls", body, pull)
	})
	if err == nil {
		return c.translate(pull), nil
	}
	if found, _ := c.Find(ctx, p.Repository, p.Head); found != nil { // such as by a request whose response was lost
		return found, nil
	}
	return nil, err
}

// Edit changes the text of a pull request. An empty field stays as it is. The forge may trim or shorten what it stores.
func (c *Client) Edit(ctx context.Context, repository string, number int64, text provider.PullText) error {
	if text == (provider.PullText{}) {
		return nil
	}
	body, err := json.Marshal(struct {
		Title string `json:"title,omitempty"`
		Body  string `json:"body,omitempty"`
	}(text))
	if err != nil {
		return err
	}
	path := fmt.Sprintf("/repos/%s/pulls/%d", repository, number)
	return retrying(ctx, func() error { return c.Send(ctx, http.MethodPatch, path, body, new(json.RawMessage)) })
}

// RequestReview asks a person for a review, also one who has already reviewed. Forges reject the pull request's
// author, and a person without access.
func (c *Client) RequestReview(ctx context.Context, repository string, number int64, login string) error {
	body, err := json.Marshal(map[string][]string{"reviewers": {login}})
	if err != nil {
		return err
	}
	path := fmt.Sprintf("/repos/%s/pulls/%d/requested_reviewers", repository, number)
	return retrying(ctx, func() error { return c.Send(ctx, http.MethodPost, path, body, new(json.RawMessage)) })
}
