package forge

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
)

// findPagesMax is how many pages of pull requests Find reads. Only GitHub can search by branch.
const findPagesMax = 20

// Pull is a pull request.
type Pull struct {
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

// Ended reports whether the pull request was merged or closed. It may be nil.
func (p *Pull) Ended() bool { return p != nil && p.State == "closed" }

// BranchIn returns the pull request's branch; "" if that is not in the repository, but in a fork.
func (p *Pull) BranchIn(repository string) string {
	switch {
	case !strings.EqualFold(p.Head.Repo.Name, repository):
		return ""
	case strings.HasPrefix(p.Head.Ref, "refs/pull/"): // Gitea, once the branch is deleted
		return p.Head.Label
	}
	return p.Head.Ref
}

// Head is the branch of a pull request, and the repository that has it.
type Head struct{ Repository, Branch string }

func (h Head) label() string {
	owner, _, _ := strings.Cut(h.Repository, "/")
	return owner + ":" + h.Branch
}

// Get returns a pull request; nil if there is none with that number.
func (f *Forge) Get(ctx context.Context, repository string, number int64) (pull *Pull, err error) {
	if err = f.get(ctx, fmt.Sprintf("/repos/%s/pulls/%d", repository, number), &pull); hasStatus(err, http.StatusNotFound) {
		return nil, nil
	}
	return pull, err
}

// Find returns the newest pull request of a branch, in any state; nil if there is none.
func (f *Forge) Find(ctx context.Context, repository string, head Head) (*Pull, error) {
	query := "limit=50"
	if f.Product == gitHub {
		query = "head=" + url.QueryEscape(head.label())
	}
	for page := 1; page <= findPagesMax; page++ {
		var pulls []*Pull
		if err := f.get(ctx, fmt.Sprintf("/repos/%s/pulls?state=all&%s&page=%d", repository, query, page), &pulls); err != nil || len(pulls) == 0 {
			return nil, err
		}
		for _, pull := range pulls {
			if pull != nil && pull.BranchIn(head.Repository) == head.Branch {
				return pull, nil
			}
		}
	}
	return nil, nil
}

// OpenParams describes a new pull request.
type OpenParams struct {
	Repository        string
	Head              Head
	Base, Title, Body string
}

// Open opens a pull request, or returns the one that the branch already has. Forges reject a second open one.
func (f *Forge) Open(ctx context.Context, p OpenParams) (pull *Pull, err error) {
	head := p.Head.Branch
	if !strings.EqualFold(p.Head.Repository, p.Repository) {
		head = p.Head.label()
	}
	body, err := json.Marshal(map[string]string{"head": head, "base": p.Base, "title": p.Title, "body": p.Body})
	if err != nil {
		return nil, err
	}
	err = retrying(ctx, func() error {
		pull = &Pull{}
		return f.send(ctx, http.MethodPost, "/repos/"+p.Repository+"/pulls", body, pull)
	})
	if err == nil {
		return pull, nil
	}
	if found, _ := f.Find(ctx, p.Repository, p.Head); found != nil { // such as by a request whose response was lost
		return found, nil
	}
	return nil, err
}

// PullText is the title and the description of a pull request.
type PullText struct {
	Title string `json:"title,omitempty"`
	Body  string `json:"body,omitempty"`
}

// Edit changes the text of a pull request. An empty field stays as it is. The forge may trim or shorten what it stores.
func (f *Forge) Edit(ctx context.Context, repository string, number int64, text PullText) error {
	if text == (PullText{}) {
		return nil
	}
	body, err := json.Marshal(text)
	if err != nil {
		return err
	}
	path := fmt.Sprintf("/repos/%s/pulls/%d", repository, number)
	return retrying(ctx, func() error { return f.send(ctx, http.MethodPatch, path, body, new(json.RawMessage)) })
}

// RequestReview asks a person for a review, also one who has already reviewed. Forges reject the pull request's
// author, and a person without access.
func (f *Forge) RequestReview(ctx context.Context, repository string, number int64, login string) error {
	body, err := json.Marshal(map[string][]string{"reviewers": {login}})
	if err != nil {
		return err
	}
	path := fmt.Sprintf("/repos/%s/pulls/%d/requested_reviewers", repository, number)
	return retrying(ctx, func() error { return f.send(ctx, http.MethodPost, path, body, new(json.RawMessage)) })
}
