package giteatest

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
)

// The states of reviews.
const (
	Approved       = "APPROVED"
	RequestChanges = "REQUEST_CHANGES"
	Commented      = "COMMENT"
	Pending        = "PENDING"
)

// Commit adds a file to a branch. Two branches that add the same file have a conflict.
func (r *Repo) Commit(tb testing.TB, by, branch, file string) {
	tb.Helper()
	content := map[bool]string{true: "bWFpbg==", false: "b3RoZXI="}[branch == mainBranch]
	r.Do(tb, by, http.MethodPost, r.Path("contents/"+file), Object{"content": content, "branch": branch}, nil)
}

// Head returns the branch of a pull request, and its latest commit.
func (i *Issue) Head(tb testing.TB) (branch, commit string) {
	tb.Helper()
	var pull struct{ Head ref }
	i.Repo.Do(tb, Owner, http.MethodGet, i.pullPath(""), nil, &pull)
	return pull.Head.Ref, pull.Head.SHA
}

func (i *Issue) pullPath(below string) string {
	return i.Repo.Path(fmt.Sprintf("pulls/%d%s", i.Number, below))
}

// Review reviews a pull request of OpenPull, with inline comments on the first line of its file, and returns
// the review's id.
func (i *Issue) Review(tb testing.TB, by, state, text string, inline ...string) int64 {
	tb.Helper()
	file, _ := i.Head(tb)
	comments := []Object{}
	for _, body := range inline {
		comments = append(comments, Object{"path": file, "new_position": 1, "body": body})
	}
	var r review
	i.Repo.Do(tb, by, http.MethodPost, i.pullPath("/reviews"), Object{"event": state, "body": text, "comments": comments}, &r)
	return r.ID
}

// Dismiss dismisses a review.
func (i *Issue) Dismiss(tb testing.TB, reviewID int64) {
	tb.Helper()
	i.Repo.Do(tb, Owner, http.MethodPost, i.pullPath(fmt.Sprintf("/reviews/%d/dismissals", reviewID)), Object{"message": "No"}, nil)
}

// Status sets a status of a pull request's head commit.
func (i *Issue) Status(tb testing.TB, context, state string) {
	tb.Helper()
	_, commit := i.Head(tb)
	i.Repo.Do(tb, Owner, http.MethodPost, i.Repo.Path("statuses/"+commit), Object{"context": context, "state": state, "target_url": "https://ci.example.com/" + context}, nil)
}

const mainBranch = "main"

type ref struct {
	Ref  string      `json:"ref"`
	SHA  string      `json:"sha"`
	Repo *repository `json:"repo"`
}

// branch is a branch of the stand-in. files are those that were added to it, and fork is where it began.
type branch struct {
	commit, fork string
	files        []string
}

type review struct {
	ID          int64     `json:"id"`
	User        account   `json:"user"`
	State       string    `json:"state"`
	Body        string    `json:"body"`
	Commit      string    `json:"commit_id"`
	Dismissed   bool      `json:"dismissed"`
	Count       int       `json:"comments_count"`
	SubmittedAt time.Time `json:"submitted_at"`
	URL         string    `json:"html_url"`

	comments []Object
}

type commitStatus struct {
	Context     string    `json:"context"`
	State       string    `json:"status"`
	URL         string    `json:"target_url"`
	Description string    `json:"description"`
	UpdatedAt   time.Time `json:"updated_at"`

	commit string
}

// pullInput has the fields of requests about pull requests.
type pullInput struct {
	Head, Branch, Event, Context, Description string
	Base                                      string
	Files                                     []fileChange
	NewBranch                                 string `json:"new_branch"`
	TargetURL                                 string `json:"target_url"`
	Comments                                  []struct {
		Path, Body string
		Line       int `json:"new_position"`
	}
}

// pullFields has the fields that only the endpoints of pull requests return.
type pullFields struct {
	Head      ref    `json:"head"`
	Base      ref    `json:"base"`
	MergeBase string `json:"merge_base"`
	Mergeable bool   `json:"mergeable"`
	Draft     bool   `json:"draft"`
	Additions int    `json:"additions"`
	Deletions int    `json:"deletions"`
}

func (r *repository) branch(name string) *branch {
	if r.branches == nil {
		r.branches = make(map[string]*branch)
	}
	if r.branches[name] == nil {
		r.branches[name] = &branch{commit: strings.Repeat("f", 40)}
	}
	return r.branches[name]
}

// pullFields says, as Gitea does, that a draft is not mergeable, and neither is a pull request that is being checked.
func (i *issue) pullFields() pullFields {
	head, base := i.Repository.branch(i.head), i.Repository.branch(i.base)
	f := pullFields{
		Head: ref{withoutOwner(i.head), head.commit, i.Repository}, Base: ref{i.base, base.commit, i.Repository},
		MergeBase: head.fork, Draft: strings.HasPrefix(i.Title, "WIP:"), Additions: len(head.files),
	}
	f.Mergeable = !f.Draft && !i.checking && !slices.ContainsFunc(head.files, func(file string) bool { return slices.Contains(base.files, file) })
	return f
}

func (s *standIn) pullRoutes() {
	s.route("POST", "contents/{file}", "repository", writers, func(c *call) any {
		return s.commit(c, cmp.Or(c.in.NewBranch, c.in.Branch, mainBranch), fileChange{Path: c.PathValue("file")})
	})
	s.route("GET", "pulls/{index}", "repository", nil, func(c *call) any {
		defer func() { c.issue.checking = false }() // the check ends after it was seen once
		return c.issue.asPull()
	})
	s.route("GET", "pulls", "repository", nil, func(c *call) any {
		pulls := []any{}
		for _, i := range c.repo.issues {
			if i.Pull != nil && i.State != stateClosed {
				pulls = append(pulls, i.asPull())
			}
		}
		return page(c, pulls)
	})
	s.route("POST", "pulls/{index}/reviews", "repository", nil, s.review)
	s.route("GET", "pulls/{index}/reviews", "repository", nil, func(c *call) any {
		return slices.DeleteFunc(slices.Clone(page(c, c.issue.reviews)), func(r *review) bool { return r.State == Pending && r.User != c.by })
	})
	s.route("GET", "pulls/{index}/reviews/{id}/comments", "repository", nil, func(c *call) any { return c.review().comments })
	s.route("POST", "pulls/{index}/reviews/{id}/dismissals", "repository", admins, func(c *call) any {
		c.review().Dismissed = true
		return s.record(c, &entry{Type: "dismiss_review", ReviewID: c.number("id")})
	})
	s.route("POST", "statuses/{commit}", "repository", writers, func(c *call) any {
		status := commitStatus{Context: c.in.Context, State: *c.in.State, URL: c.in.TargetURL, Description: c.in.Description, UpdatedAt: c.now, commit: c.PathValue("commit")}
		c.repo.statuses = slices.DeleteFunc(c.repo.statuses, func(o commitStatus) bool { return o.commit == status.commit && o.Context == status.Context })
		c.repo.statuses = append(c.repo.statuses, status)
		c.queue("status", Object{"sha": status.commit, "state": status.State, "context": status.Context, "sender": c.by, "repository": c.repo})
		return status
	})
	s.route("GET", "commits/{commit}/status", "repository", nil, func(c *call) any {
		statuses := slices.DeleteFunc(slices.Clone(c.repo.statuses), func(o commitStatus) bool { return o.commit != c.PathValue("commit") })
		return Object{"statuses": page(c, statuses)}
	})
}

func (c *call) review() *review {
	return c.issue.reviews[slices.IndexFunc(c.issue.reviews, func(r *review) bool { return r.ID == c.number("id") })]
}

// commit adds and deletes files. A push to the base sends no webhook, and updates no pull request.
func (s *standIn) commit(c *call, name string, changes ...fileChange) any {
	b := c.repo.branch(name)
	b.fork = cmp.Or(b.fork, c.repo.branch(mainBranch).commit)
	b.commit = fmt.Sprintf("%040x", s.nextID())
	for _, change := range changes {
		if change.Operation == "delete" {
			b.files = slices.DeleteFunc(b.files, func(path string) bool { return path == change.Path })
		} else {
			b.files = append(b.files, change.Path)
		}
	}
	for _, c.issue = range c.repo.issues {
		if c.issue.Pull == nil || c.issue.State == stateClosed {
			continue
		}
		c.issue.checking = c.issue.checking || name == mainBranch || name == c.issue.head
		if name == c.issue.head {
			s.record(c, &entry{Type: "pull_push", Body: fmt.Sprintf(`{"is_force_push":false,"commit_ids":[%q]}`, b.commit)})
			c.send("issues", "synchronized", nil)
		}
	}
	return nil
}

// review adds a review. A verdict dismisses the reviewer's earlier ones, without an entry in the timeline.
func (s *standIn) review(c *call) any {
	i := c.issue
	isVerdict := func(state string) bool { return state == Approved || state == RequestChanges }
	if isVerdict(c.in.Event) && i.User == c.by {
		return failure(http.StatusUnprocessableEntity)
	}
	for _, r := range i.reviews {
		r.Dismissed = r.Dismissed || r.User == c.by && isVerdict(r.State) && isVerdict(c.in.Event)
	}
	r := &review{ID: s.nextID(), User: c.by, State: c.in.Event, Body: *c.in.Body, Commit: c.repo.branch(i.head).commit, Count: len(c.in.Comments), SubmittedAt: c.now}
	for _, inline := range c.in.Comments {
		id := s.nextID()
		r.comments = append(r.comments, Object{
			"id": id, "user": c.by, "body": inline.Body, "path": inline.Path, "position": inline.Line, "original_position": 0, "resolver": nil,
			"created_at": c.now, "updated_at": c.now, "html_url": fmt.Sprint(i.URL, "#issuecomment-", id),
		})
	}
	r.URL = s.record(c, &entry{Type: "review", Body: r.Body, ReviewID: r.ID}).URL
	i.reviews = append(i.reviews, r)
	if name := map[string]string{Approved: "approved", RequestChanges: "rejected", Commented: "comment"}[r.State]; name != "" {
		c.queue("pull_request_"+name, Object{
			"action": "reviewed", "pull_request": i.asPull(), "sender": c.by, "review": Object{"type": "pull_request_review_" + name, "content": r.Body},
			"repository": Object{"id": c.repo.ID, "full_name": c.repo.FullName, "html_url": c.repo.URL, "private": c.repo.Private, "permissions": Object{"push": false}},
		})
	}
	return r
}
