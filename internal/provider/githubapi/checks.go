package githubapi

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
)

// Check is a check run on a commit. Only Apps can write them.
type Check struct {
	Name    string
	HeadSHA string // the commit; it can't be changed later
	// ExternalID is ours, to find the check by.
	ExternalID string
	URL        string // of a page about it
	// Conclusion is "" as long as the check goes on, and then success, failure, cancelled, neutral,
	// skipped, timed_out or action_required.
	Conclusion string
	Title      string
	Summary    string // Markdown
}

type checkOutput struct {
	Title   string `json:"title"`
	Summary string `json:"summary"`
}

// checkRun is a Check as GitHub wants it.
type checkRun struct {
	ID         int64        `json:"id,omitempty"`
	Name       string       `json:"name,omitempty"`
	HeadSHA    string       `json:"head_sha,omitempty"`
	ExternalID string       `json:"external_id,omitempty"`
	DetailsURL string       `json:"details_url,omitempty"`
	Status     string       `json:"status,omitempty"`
	Conclusion string       `json:"conclusion,omitempty"`
	Output     *checkOutput `json:"output,omitempty"`
}

func (check *Check) run() *checkRun {
	run := &checkRun{
		Name: check.Name, ExternalID: check.ExternalID, DetailsURL: check.URL,
		Status: "in_progress", Output: &checkOutput{check.Title, check.Summary},
	}
	if check.Conclusion != "" {
		run.Status, run.Conclusion = "completed", check.Conclusion
	}
	return run
}

// Head returns the latest commit of a pull request.
func (c *Client) Head(ctx context.Context, repo string, number int64) (sha string, err error) {
	pull, err := get[struct{ Head struct{ SHA string } }](ctx, c, fmt.Sprintf("repos/%s/pulls/%d", repo, number))
	return pull.Head.SHA, err
}

// CreateCheck writes a check run, and returns its id.
func (c *Client) CreateCheck(ctx context.Context, repo string, check Check) (id int64, err error) {
	run := check.run()
	run.HeadSHA = check.HeadSHA
	made, _, err := do[struct{ ID int64 }](ctx, c, listMaxBytes, http.MethodPost, "repos/"+repo+"/check-runs", run)
	return made.ID, err
}

// UpdateCheck changes a check run, and reports whether it is completed. GitHub never reopens a completed one.
func (c *Client) UpdateCheck(ctx context.Context, repo string, id int64, check Check) (completed bool, err error) {
	run, _, err := do[struct{ Status string }](ctx, c, listMaxBytes, http.MethodPatch, fmt.Sprintf("repos/%s/check-runs/%d", repo, id), check.run())
	return run.Status == "completed", unlessAccepted(err)
}

// FindCheck returns the id of the newest check run of a commit that has a name and an external id; 0 if
// there is none.
func (c *Client) FindCheck(ctx context.Context, repo, sha, name, externalID string) (id int64, err error) {
	type list struct {
		Runs [100]*struct {
			ID         int64
			ExternalID string `json:"external_id"`
		} `json:"check_runs"`
	}
	query := url.Values{"check_name": {name}, "filter": {"all"}}
	err = each(ctx, c, listMaxBytes, "repos/"+repo+"/commits/"+sha+"/check-runs", query, func(page *list) bool {
		for _, run := range page.Runs {
			if run != nil && run.ExternalID == externalID {
				id = max(id, run.ID)
			}
		}
		return true
	})
	return id, err
}
