package githubtest

import (
	"net/url"
	"slices"
)

// listedFilesMax is how many files of a pull request GitHub lists. Its counts include the others.
const listedFilesMax = 3000

func init() { operations["pulls/list-files"] = (*call).listFiles }

// PushFiles adds a commit that changes some files. Each file of a pull request has one added line.
func (i *Issue) PushFiles(by string, paths ...string) {
	i.locked(by, func(by *account) {
		i.pull.setFiles(slices.Concat(i.pull.files, paths))
		i.push(by, "")
	})
}

// ForcePush replaces the pull request's commits with one that changes some files. A closed pull request keeps its
// commits, and the API no longer reopens it.
func (i *Issue) ForcePush(by string, paths ...string) {
	i.locked(by, func(by *account) {
		if i.closed {
			i.pull.rewritten = true
			return
		}
		i.pull.setFiles(paths)
		i.pull.commits = nil
		i.push(by, "")
	})
}

func (p *pull) setFiles(paths []string) {
	p.files = slices.Compact(slices.Sorted(slices.Values(paths)))
}

// baseFile is the only file of a base branch. Changing it deletes one line.
const baseFile = "app.txt"

func deletions(paths ...string) int {
	if slices.Contains(paths, baseFile) {
		return 1
	}
	return 0
}

func (c *call) listFiles() Answer {
	i := c.pull()
	files := i.pull.files
	list := []object{}
	for _, path := range paged(c, files[:min(len(files), listedFilesMax)]) {
		at := i.pull.head + "/" + url.PathEscape(path)
		status := "added"
		if path == baseFile {
			status = "modified"
		}
		list = append(list, object{
			"sha": sha(i.ID), "filename": path, "status": status, "additions": 1, "deletions": deletions(path), "changes": 1 + deletions(path),
			"blob_url": i.Repo.web("blob/" + at), "raw_url": i.Repo.web("raw/" + at),
			"contents_url": i.Repo.api("contents/" + url.PathEscape(path) + "?ref=" + i.pull.head),
		})
	}
	return ok(list)
}
