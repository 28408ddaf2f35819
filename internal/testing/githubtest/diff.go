package githubtest

import (
	"net/url"
	"slices"
)

// listedFilesMax is how many files of a pull request GitHub lists. Its counts include the others.
const listedFilesMax = 3000

func init() { operations["pulls/list-files"] = (*call).listFiles }

// PushFiles adds a commit that changes some files. Each file of a pull request has one added and one deleted line.
func (i *Issue) PushFiles(by string, paths ...string) {
	i.locked(by, func(by *account) {
		i.pull.setFiles(slices.Concat(i.pull.files, paths))
		i.push(by, "")
	})
}

// ForcePush replaces the pull request's commits with one that changes some files.
func (i *Issue) ForcePush(by string, paths ...string) {
	i.locked(by, func(by *account) {
		i.pull.setFiles(paths)
		i.push(by, "")
	})
}

func (p *pull) setFiles(paths []string) {
	p.files = slices.Compact(slices.Sorted(slices.Values(paths)))
}

func (c *call) listFiles() Answer {
	i := c.pull()
	files := i.pull.files
	list := []object{}
	for _, path := range paged(c, files[:min(len(files), listedFilesMax)]) {
		at := i.pull.head + "/" + url.PathEscape(path)
		list = append(list, object{
			"sha": sha(i.ID), "filename": path, "status": "modified", "additions": 1, "deletions": 1, "changes": 2,
			"blob_url": i.Repo.web("blob/" + at), "raw_url": i.Repo.web("raw/" + at),
			"contents_url": i.Repo.api("contents/" + url.PathEscape(path) + "?ref=" + i.pull.head), "patch": "@@ -1 +1 @@\n-old\n+new",
		})
	}
	return ok(list)
}
