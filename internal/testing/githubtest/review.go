package githubtest

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Inline is an inline comment of a review. It begins a thread, unless it has ReplyTo.
type Inline struct {
	Path      string
	Line      int // 0 for the whole file
	StartLine int // of a range
	Text      string
	ReplyTo   *Thread
}

// remark is a review or an inline comment.
type remark struct {
	id           int64
	by           *account
	text         string
	at, editedAt time.Time
}

// Review is a review of a pull request.
type Review struct {
	remark
	// Threads are those that it has begun.
	Threads []*Thread

	issue         *Issue
	state, commit string
}

// Thread is an inline comment with its replies.
type Thread struct {
	issue        *Issue
	id           int64
	path, commit string
	start, line  int
	resolved     bool
	comments     []*inline
}

type inline struct {
	remark
	review *Review
}

// Review reviews the pull request. The state is approved, changes_requested, commented or pending. As on GitHub,
// each reply belongs to a review of its own, and an author can only comment.
func (i *Issue) Review(by, state, text string, comments ...Inline) (r *Review) {
	i.locked(by, func(by *account) {
		gh := i.Repo.gh
		if by == i.author && (state == "approved" || state == "changes_requested") {
			gh.t.Errorf("githubtest: %s can't give a verdict on their own pull request", by.login)
		}
		r = i.addReview(by, state, text, comments...)
		if state != "pending" {
			r.emit(by, "submitted", nil)
		}
	})
	return r
}

func (i *Issue) addReview(by *account, state, text string, comments ...Inline) *Review {
	gh := i.Repo.gh
	r := &Review{remark: remark{id: gh.newID(), by: by, text: text, at: gh.now()}, issue: i, state: state, commit: i.pull.head}
	i.pull.reviews = append(i.pull.reviews, r)
	for _, c := range comments {
		thread := c.ReplyTo
		if thread == nil {
			thread = &Thread{issue: i, id: gh.newID(), path: c.Path, start: c.StartLine, line: c.Line, commit: i.pull.head}
			i.pull.threads = append(i.pull.threads, thread)
			r.Threads = append(r.Threads, thread)
		}
		thread.comments = append(thread.comments, &inline{remark{id: gh.newID(), by: by, text: c.Text, at: gh.now()}, r})
	}
	return r
}

// Submit submits a pending review.
func (r *Review) Submit(state string) {
	r.issue.locked(r.by.login, func(by *account) {
		r.state = state
		r.at = by.gh.now()
		r.emit(by, "submitted", nil)
	})
}

// Dismiss dismisses the review.
func (r *Review) Dismiss(by string) {
	r.issue.locked(by, func(by *account) {
		r.state = "dismissed"
		r.issue.remember(&past{kind: "ReviewDismissedEvent", by: by})
		r.emit(by, "dismissed", nil)
	})
}

// Edit changes the review's text.
func (r *Review) Edit(text string) {
	r.issue.locked(r.by.login, func(by *account) {
		changes := object{"body": object{"from": r.text}}
		r.text = text
		r.editedAt = by.gh.now()
		r.emit(by, "edited", changes)
	})
}

func (r *Review) webURL() string {
	return fmt.Sprintf("%s#pullrequestreview-%d", r.issue.webURL(), r.id)
}

func (r *Review) emit(by *account, action string, changes object) {
	i := r.issue
	i.touch()
	i.Repo.emit("pull_request_review", action, by, func() object {
		at := i.Repo.api(fmt.Sprintf("pulls/%d", i.Number))
		o := object{"pull_request": i.briefPullObject(), "review": object{
			"id": r.id, "node_id": fmt.Sprint("PRR_", r.id), "user": r.by.json(), "body": orNull(r.text), "state": r.state,
			"commit_id": r.commit, "html_url": r.webURL(), "pull_request_url": at, "author_association": i.Repo.association(r.by), "submitted_at": r.at,
			"_links": object{"html": object{"href": r.webURL()}, "pull_request": object{"href": at}},
		}}
		if changes != nil {
			o["changes"] = changes
		}
		return o
	})
}

// Resolve resolves the thread. That does not mark its pull request as updated.
func (t *Thread) Resolve(by string) {
	t.issue.locked(by, func(by *account) {
		t.resolved = true
		t.issue.Repo.emit("pull_request_review_thread", "resolved", by, func() object {
			return object{"pull_request": t.issue.briefPullObject(), "thread": object{"node_id": fmt.Sprint("PRRT_", t.id), "comments": []any{}}}
		})
	})
}

func (r *remark) fields(repo *Repo, url string) object {
	id := strconv.FormatInt(r.id, 10)
	return object{
		"id": id, "fullDatabaseId": id, "body": r.text, "url": url, "author": r.by, "authorAssociation": repo.commenterAssociation(r.by),
		"createdAt": r.at, "lastEditedAt": orNull(r.editedAt),
	}
}

func (r *Review) node() node {
	o := r.fields(r.issue.Repo, r.webURL())
	o["state"] = strings.ToUpper(r.state)
	o["commit"] = node{"Commit", object{"oid": r.commit}}
	if o["submittedAt"] = r.at; r.state == "pending" {
		o["submittedAt"] = nil
	}
	return node{"PullRequestReview", o}
}

// shows reports whether the token sees a review. Only its author sees a pending one.
func (c *call) shows(r *Review) bool { return r.state != "pending" || r.by == c.by.account }

// addReviews adds the fields about reviews to those of a pull request.
func (c *call) addReviews(i *Issue, o object) {
	o["reviews"] = func(a args) any {
		states, _ := a.get("states").([]any)
		var list []node
		for _, r := range i.pull.reviews {
			if c.shows(r) && (states == nil || slices.Contains(states, any(strings.ToUpper(r.state)))) {
				list = append(list, r.node())
			}
		}
		return connection(c, a, list)
	}
	o["reviewThreads"] = func(a args) any {
		var list []node
		for _, t := range i.pull.threads {
			if c.shows(t.comments[0].review) {
				list = append(list, c.threadNode(t))
			}
		}
		return connection(c, a, list)
	}
}

func (c *call) threadNode(t *Thread) node {
	o := object{"id": fmt.Sprint("PRRT_", t.id), "isResolved": t.resolved, "path": t.path, "line": nil, "originalLine": nil}
	o["diffSide"] = "RIGHT"
	o["startLine"] = nil
	o["originalStartLine"] = nil
	if t.start > 0 {
		o["originalStartLine"] = t.start
	}
	if t.line > 0 {
		o["originalLine"] = t.line
	}
	if t.commit == t.issue.pull.head { // otherwise it is outdated
		o["line"] = o["originalLine"]
		o["startLine"] = cmp.Or(o["originalStartLine"], o["line"]) // also for a single line
	}
	o["comments"] = func(a args) any {
		var list []node
		for _, comment := range t.comments {
			fields := comment.fields(t.issue.Repo, fmt.Sprintf("%s#discussion_r%d", t.issue.webURL(), comment.id))
			fields["pullRequestReview"] = comment.review.node()
			if c.shows(comment.review) {
				list = append(list, node{"PullRequestReviewComment", fields})
			}
		}
		return connection(c, a, list)
	}
	return node{"PullRequestReviewThread", o}
}
