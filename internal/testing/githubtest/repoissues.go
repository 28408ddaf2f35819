package githubtest

import "slices"

// Issues returns the repository's issues and pull requests, oldest first.
func (r *Repo) Issues() []*Issue {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	return slices.Clone(r.issues)
}
