package follow

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// listEvery is how often the repositories are listed, unless the hook was edited or is polled, or one was missing.
	listEvery = time.Hour
	// itemsEvery is how much time passes for each 100 items of a project before they are read again.
	itemsEvery = time.Minute
	// itemsMax is how many items GitHub allows on a project.
	itemsMax = 50_000
	// namesMax is up to how many repositories of an owner are asked for one by one.
	namesMax = 20
)

// lists is what a hook follows, as GitHub last said it.
type lists struct {
	revision int64 // of the hook
	reposAt  time.Time
	repos    []repository // by id
	unlisted []string     // why some are missing
	rejected bool         // GitHub did not show one of them
	// answers is what GitHub has said of owners and single repositories, by name, while the repositories are
	// being listed. That can take several turns.
	answers map[string]answer
	// polledUntil says how far pollDuringImport has read each repository. Losing it costs only requests.
	polledUntil map[int64]time.Time

	itemList
	watchedPulls
	quietness
	sightings
	updates    updates
	sweep      sweep
	comparison inbound.Progress
	files      inbound.InterruptedFiles
}

// itemList has the items of the hook's project.
type itemList struct {
	itemsAt time.Time // when they began to be read, or were last found to be unchanged
	fullAt  time.Time // when they began to be read
	cursors []string  // where each page ends
	items   map[int64]map[int64]*githubapi.Item
	// unchecked are the items whose status was not compared with the card yet, by repository.
	unchecked []*githubapi.Item
	// elsewhere counts the items whose cards other hooks keep on their boards, by board.
	elsewhere map[string]int
	// others counts the items that are left out because of their owner.
	others int
	// unreadable names the items for which GitHub has returned an error.
	unreadable []string

	// reading has what was read so far of the next list, which began at readingAt and goes on after a place.
	reading   []githubapi.Item
	readingAt time.Time
	after     string
}

// answer has the repositories of an owner, or a single one, or says why GitHub does not show them.
type answer struct {
	repos []githubapi.Repository
	err   error
}

// repository is a repository that a hook follows.
type repository struct {
	githubapi.Repository
	// listed says that it is on the hook's list, so that all its issues have cards. Otherwise some of
	// its issues are on the project.
	listed bool
}

// ownerOf returns the owner of a repository or project, or the owner itself.
func ownerOf(name string) string {
	if _, path, ok := strings.Cut(name, "://"); ok { // HOST/orgs/OWNER/projects/5
		if parts := strings.Split(path, "/"); len(parts) > 2 {
			return parts[2]
		}
	}
	owner, _, _ := strings.Cut(name, "/")
	return owner
}

// reposMax is how many repositories a hook follows.
const reposMax = githubapi.RepositoriesMax

// listRepositories finds out which repositories the hook follows: those on its list, and those whose issues
// are on the project.
func (t *turn) listRepositories(ctx context.Context) error {
	every := listEvery
	if t.Fast { // no webhook reports the issues of a new repository
		every = t.Timing.Every
	}
	if t.rejected && t.answers == nil { // a brief 404 must not stop a repository's polls and timers for an hour
		every = min(every, t.Timing.Every)
	}
	if t.revision != t.Hook.Revision || t.Began.Sub(t.reposAt) >= every {
		t.rejected = false
		t.revision, t.reposAt, t.answers = t.Hook.Revision, t.Began, make(map[string]answer)
	}
	listing := t.answers != nil
	if listing {
		if err := t.readRepositories(ctx); err != nil {
			return err
		}
		t.answers = nil
	}
	t.Problems = append(t.Problems, t.unlisted...)
	t.addItems()
	if len(t.repos) >= reposMax {
		t.Problems = append(t.Problems, fmt.Sprintf("there are more than the %d repositories that a connection can follow: list the ones that you need", reposMax))
	}
	if listing {
		t.forget()
		t.placeNew()
	}
	return t.room()
}

// readRepositories asks GitHub for the repositories on the hook's list.
func (t *turn) readRepositories(ctx context.Context) error {
	problems := t.Problems
	defer func() { t.Problems = problems }()
	t.Problems = nil
	repos, known := make(map[int64]repository), make(map[string]bool) // by id, and their names in lower case
	add := func(r githubapi.Repository) {
		if _, has := repos[r.ID]; !has && len(repos) < reposMax {
			repos[r.ID], known[strings.ToLower(r.FullName)] = repository{r, true}, true
		}
	}
	names, err := t.listOwners(ctx, add)
	if err != nil {
		return err
	}
	for _, name := range names {
		if known[strings.ToLower(name)] {
			continue
		}
		if len(repos) >= reposMax {
			break
		}
		found, err := t.ask(ctx, name)
		if err != nil {
			return err
		}
		for _, r := range found {
			if t.same(name, r.ID) {
				add(r)
			} else {
				t.Problems = append(t.Problems, name+" is a different repository than before: if that is intended, remove it from the connection's list, and add it again")
			}
		}
	}
	t.Named = slices.DeleteFunc(t.Named, func(r trigger.HookRepository) bool {
		return !slices.ContainsFunc(t.Hook.Repositories, func(entry string) bool { return strings.EqualFold(entry, r.Name) })
	})
	if len(repos) == 0 && len(t.Problems) == 0 && t.Hook.Project == "" {
		t.Problems = append(t.Problems, "the connection names no repositories, so it only receives webhooks: set its repositories, such as octo/*")
	}
	for _, r := range t.repos {
		if _, has := repos[r.ID]; !has && t.items[r.ID] != nil {
			repos[r.ID] = repository{r.Repository, false}
		}
	}
	t.repos, t.unlisted = nil, t.Problems
	for _, id := range slices.Sorted(maps.Keys(repos)) {
		t.repos = append(t.repos, repos[id])
	}
	return nil
}

// ask returns the repositories of an owner, or a single one. It notes why if GitHub does not show them.
func (t *turn) ask(ctx context.Context, name string) ([]githubapi.Repository, error) {
	is, known := t.answers[name]
	if !known {
		c, err := t.client(ctx, name)
		if err == nil && strings.Contains(name, "/") {
			is.repos = make([]githubapi.Repository, 1)
			is.repos[0], err = c.Repository(ctx, name)
		} else if err == nil {
			is.repos, err = c.Repositories(ctx, name)
		}
		if isPartial(err) {
			is = answer{err: err}
		} else if err != nil {
			return nil, err
		}
		t.answers[name] = is
		if err := t.room(); err != nil {
			delete(t.answers, name)
			return nil, err
		}
		if err := t.Pause(ctx); err != nil {
			return nil, err
		}
	}
	if is.err != nil {
		t.rejected = true
		t.Note(name, &inbound.RepositoryError{Err: is.err})
	}
	return is.repos, nil
}

// placeNew notes from when on changes count in repositories that were not followed before: since the hook was
// edited, or since GitHub was last asked which repositories there are.
func (t *turn) placeNew() {
	since, edited := t.ListedAt, second(t.Hook.UpdatedAt)
	t.ListedAt = second(t.reposAt)
	if edited.After(since) {
		since = edited
	}
	for i := range t.repos {
		r := &t.repos[i]
		_, placed := t.findPlace(r.ID)
		isNew := !placed && !has(t.Imported, r.ID) && !has(t.ItemsOf, r.ID)
		if isNew && (edited.After(t.SeenAt) || r.listed && since.Before(t.SeenAt)) {
			t.setPlace(from(r.ID, since))
		}
	}
}

// addItems adds the repositories whose issues are on the project. While GitHub does not show the project,
// they stay as they are.
func (t *turn) addItems() {
	if t.items == nil && t.Hook.Project != "" {
		return
	}
	t.repos = slices.DeleteFunc(t.repos, func(r repository) bool { return !r.listed && t.items[r.ID] == nil })
	var more []repository
	for _, id := range slices.Sorted(maps.Keys(t.items)) {
		if t.repository(id) != nil || len(t.repos)+len(more) >= reposMax {
			continue
		}
		for _, item := range t.items[id] { // all have the same repository
			more = append(more, repository{Repository: githubapi.Repository{
				ID: id, NodeID: item.RepositoryNodeID, FullName: item.Repository, HTMLURL: t.Hook.ServerURL() + "/" + item.Repository,
				Private: item.RepositoryPrivate,
			}})
			break
		}
	}
	t.repos = append(t.repos, more...)
	slices.SortFunc(t.repos, func(a, b repository) int { return cmp.Compare(a.ID, b.ID) })
}

// listOwners adds the repositories of the owners on the hook's list, and returns the names that have to be
// asked for one by one.
func (t *turn) listOwners(ctx context.Context, add func(r githubapi.Repository)) (names []string, err error) {
	byOwner := make(map[string][]string)
	for _, entry := range t.Hook.Repositories {
		owner := strings.ToLower(ownerOf(entry))
		byOwner[owner] = append(byOwner[owner], entry)
	}
	for _, owner := range slices.Sorted(maps.Keys(byOwner)) {
		entries, wanted := byOwner[owner], make(map[string]bool)
		for _, entry := range entries {
			wanted[strings.ToLower(entry)] = true
		}
		all := wanted[owner+"/*"]
		if !all && len(entries) <= namesMax {
			names = append(names, entries...)
			continue
		}
		found, err := t.ask(ctx, owner)
		if err != nil {
			return nil, err
		}
		for _, r := range found {
			if wanted[strings.ToLower(r.FullName)] || all && !r.Archived {
				add(r)
			}
		}
		names = append(names, slices.DeleteFunc(entries, func(entry string) bool { return strings.HasSuffix(entry, "/*") })...)
	}
	return names, nil
}

// forget leaves out what is no longer followed, so that it is imported again if it comes back. If GitHub
// does not show everything now, what is missing keeps its place.
func (t *turn) forget() {
	if len(t.Problems) > 0 && len(t.Imported)+len(t.ItemsOf) <= 2*reposMax {
		for _, id := range slices.Concat(t.Imported, t.ItemsOf) {
			if t.repository(id) == nil {
				t.keepPlace(id)
			}
		}
		return
	}
	maps.DeleteFunc(t.newest, func(id int64, _ newestUpdate) bool { return t.repository(id) == nil })
	t.Imported = slices.DeleteFunc(t.Imported, func(id int64) bool { r := t.repository(id); return r == nil || !r.listed })
	t.ItemsOf = slices.DeleteFunc(t.ItemsOf, func(id int64) bool { return t.repository(id) == nil })
	t.Places = slices.DeleteFunc(t.Places, func(p trigger.HookPlace) bool { return t.repository(p.Repository) == nil })
	t.Skipped = slices.DeleteFunc(t.Skipped, func(i trigger.HookIssue) bool { return t.repository(i.Repository) == nil })
}

// has reports whether a list has an id. The lists are in order, because they can be long.
func has(ids []int64, id int64) bool {
	_, found := slices.BinarySearch(ids, id)
	return found
}

// with returns the list with an id.
func with(ids []int64, id int64) []int64 {
	at, found := slices.BinarySearch(ids, id)
	if found {
		return ids
	}
	return slices.Insert(ids, at, id)
}

// same reports whether a name on the hook's list still is that of the same repository.
func (t *turn) same(name string, id int64) bool {
	i := slices.IndexFunc(t.Named, func(r trigger.HookRepository) bool { return strings.EqualFold(r.Name, name) })
	if i < 0 {
		t.Named = append(t.Named, trigger.HookRepository{Name: name, ID: id})
		return true
	}
	return t.Named[i].ID == id
}

// repository returns a repository by its id; nil if the hook does not follow it.
func (t *turn) repository(id int64) *repository {
	if i, found := slices.BinarySearchFunc(t.repos, id, func(r repository, id int64) int { return cmp.Compare(r.ID, id) }); found {
		return &t.repos[i]
	}
	return nil
}

// readItems reads all items of the hook's project. GitHub can't list only those that have changed, so
// a large project is read less often. It may take several turns.
func (t *turn) readItems(ctx context.Context) error {
	if t.Hook.Project == "" {
		t.itemList = itemList{}
		return nil
	}
	if t.after == "" {
		if !t.Fast && t.items != nil && t.revision == t.Hook.Revision && t.Began.Sub(t.itemsAt) < time.Duration(t.itemCount()/100)*itemsEvery {
			return nil
		}
		t.readingAt, t.reading, t.cursors = t.Began, nil, nil
		t.fullAt = time.Time{} // until the cursors are complete
	}
	c, err := t.client(ctx, t.Hook.Project)
	if err != nil {
		return err
	}
	for {
		page, next, err := c.ProjectItems(ctx, t.ProjectID, t.after)
		kept := err == nil
		if kept {
			err = t.keep(page, next)
		}
		if err != nil {
			if kept || isPartial(err) { // there are too many, or GitHub refuses this place in the list
				t.reading, t.after = nil, ""
			}
			return err
		}
		if next == "" {
			break
		}
		if err := t.Pause(ctx); err != nil {
			return err
		}
	}
	t.itemsAt, t.items = t.readingAt, make(map[int64]map[int64]*githubapi.Item)
	t.fullAt = t.readingAt
	t.unchecked, t.elsewhere, t.others = nil, nil, 0
	t.unreadable = nil
	for i := range t.reading {
		item := &t.reading[i]
		if item.Unreadable {
			t.unreadable = append(t.unreadable, item.Name())
			continue
		}
		if item.PullRequest && !t.Hook.PullRequests {
			continue
		}
		if !t.Hook.Owns(item.Repository) && !t.Lists(&t.Hook.HookSpec, item.RepositoryID, item.Repository) {
			t.others++
			continue
		}
		if t.items[item.RepositoryID] == nil {
			t.items[item.RepositoryID] = make(map[int64]*githubapi.Item)
		}
		t.items[item.RepositoryID][item.Number] = item
		t.unchecked = append(t.unchecked, item)
	}
	slices.SortStableFunc(t.unchecked, func(a, b *githubapi.Item) int { return cmp.Compare(a.RepositoryID, b.RepositoryID) })
	t.reading = nil
	return nil
}

// keep adds a page to the items that were read. It returns an error if they are too many.
func (t *turn) keep(page []githubapi.Item, next string) error {
	t.reading, t.after = append(t.reading, page...), next
	t.cursors = append(t.cursors, next)
	if next != "" && len(t.cursors) > itemsMax/100 {
		return &projectError{"the project has too many pages of items"}
	}
	return t.room()
}

// Len returns how many repositories and items there are in memory.
func (l *lists) Len() int {
	n := len(l.repos) + l.itemCount() + len(l.reading)
	for _, a := range l.answers {
		n += len(a.repos)
	}
	return n
}

func (l *lists) itemCount() (n int) {
	for _, items := range l.items {
		n += len(items)
	}
	return n
}
