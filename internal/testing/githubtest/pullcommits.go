package githubtest

import "time"

// listedCommitsMax is how many commits of a pull request GitHub lists.
const listedCommitsMax = 250

func init() { operations["pulls/list-commits"] = (*call).listCommits }

// pullCommit is a commit of a pull request. Its time is the committer's, and not that of the push.
type pullCommit struct {
	id string
	by *account
	at time.Time
}

// PushDated is Push for a commit that was created at another time.
func (i *Issue) PushDated(by string, committed time.Time) {
	i.locked(by, func(by *account) {
		i.push(by, "")
		i.pull.commits[len(i.pull.commits)-1].at = committed.UTC().Truncate(time.Second)
	})
}

func (c *call) listCommits() Answer {
	i := c.pull()
	commits := i.pull.commits
	list := []object{}
	for _, commit := range paged(c, commits[:min(len(commits), listedCommitsMax)]) {
		at := i.Repo.api("commits/" + commit.id)
		person := object{"name": commit.by.login, "email": "mona@example.com", "date": commit.at}
		list = append(list, object{
			"sha": commit.id, "node_id": "C_" + commit.id, "url": at, "html_url": i.Repo.web("commit/" + commit.id), "comments_url": at + "/comments",
			"author": commit.by.json(), "committer": commit.by.json(), "parents": []any{},
			"commit": object{
				"author": person, "committer": person, "message": "Ship", "tree": object{"sha": commit.id, "url": at}, "url": at, "comment_count": 0,
			},
		})
	}
	return ok(list)
}
