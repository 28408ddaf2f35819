package githubtest

import (
	"strings"
)

// RenameUser gives an account another login. That updates no issue, and sends no webhook.
func (gh *GitHub) RenameUser(login, to string) {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	a := gh.account(login)
	delete(gh.accounts, strings.ToLower(login))
	gh.accounts[strings.ToLower(to)] = a
	a.login = to
	a.form = nil
}

// DropLabel is DeleteLabel without updating the issues, which GitHub does not promise, and without webhooks.
func (r *Repo) DropLabel(name string) {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	l := r.label(name)
	l.gone = true
	r.labels = without(r.labels, l)
	for _, issue := range r.issues {
		issue.labels = without(issue.labels, l)
	}
}

// NameMilestone gives all issues a milestone with this title, without updating them. A second call is a rename.
func (r *Repo) NameMilestone(title string) {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	for _, issue := range r.issues {
		issue.milestone = title
	}
}
