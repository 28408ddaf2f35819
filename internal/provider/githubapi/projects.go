package githubapi

import (
	"cmp"
	"context"
	"net/http"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Project is a GitHub project.
type Project struct {
	ID    string
	Title string
	URL   string
	// StatusFieldID is "" if the project has no field with the name Status and options to choose from.
	StatusFieldID string
	Statuses      []Status
}

// Status is an option of a project's field Status. A renamed one keeps its id.
type Status struct{ ID, Name string }

const projectQuery = `query($owner: String!, $number: Int!) {
  owner: repositoryOwner(login: $owner) { ... on ProjectV2Owner { project: projectV2(number: $number) {
    id title url
    field(name: "Status") { ... on ProjectV2SingleSelectField { id options { id name } } }
  } } }
}`

var errTooLong = &trigger.LaunchError{Message: "the response contains names that exceed GitHub's length limits", Permanent: true, Definite: true}

// notFound is the error for something that GitHub says is null.
func notFound(message string) error {
	return &trigger.LaunchError{Message: message, Permanent: true, Definite: true, Status: http.StatusNotFound}
}

// Project returns the project at an address such as https://github.com/orgs/octo/projects/5. An App or
// a fine-grained token can't see a person's project.
func (c *Client) Project(ctx context.Context, page string) (*Project, error) {
	a, _ := address.ParseAtRoot(page) // GitHub reports an invalid one as not found
	number, _ := strconv.Atoi(path.Base(a.Project))
	got, err := query[struct {
		Owner struct {
			Project *struct {
				ID, Title, URL string
				Field          struct {
					ID      string
					Options [50]*Status // as many as GitHub allows
				}
			}
		}
	}](ctx, c, projectQuery, map[string]any{"owner": a.Owner, "number": number})
	if err != nil {
		return nil, err
	}
	is := got.Owner.Project
	if is == nil {
		return nil, notFound("the project does not exist, or this token can't access it")
	}
	p := &Project{ID: is.ID, Title: is.Title, URL: is.URL, StatusFieldID: is.Field.ID}
	if !fits(p.ID, p.Title, p.URL, p.StatusFieldID) {
		return nil, errTooLong
	}
	for _, s := range is.Field.Options {
		if s != nil && !fits(s.ID, s.Name) {
			return nil, errTooLong
		}
		if s != nil {
			p.Statuses = append(p.Statuses, *s)
		}
	}
	return p, nil
}

// Item is an issue or pull request on a project.
type Item struct {
	ID         string
	ProjectID  string
	ContentID  string
	Repository string
	// RepositoryID and Number are those of webhooks. GitHub has two forms of the other ids.
	RepositoryID      int64
	RepositoryNodeID  string
	RepositoryPrivate bool
	Number            int64
	PullRequest       bool
	// StatusID is "" if it has no status.
	StatusID  string
	StatusAt  time.Time
	CreatedAt time.Time
	UpdatedAt time.Time
	Archived  bool
	// Unreadable says that GitHub has returned an error for the item. Any other field may then be missing.
	Unreadable bool
}

// Name returns the name of the item's issue, such as octo/hello#1.
func (i *Item) Name() string {
	if i.Number == 0 {
		return "an unnamed item"
	}
	return i.Repository + "#" + strconv.FormatInt(i.Number, 10)
}

const itemFragment = `
fragment item on ProjectV2Item {
  id createdAt updatedAt isArchived project { id }
  status: fieldValueByName(name: "Status") { ... on ProjectV2ItemFieldSingleSelectValue { optionId updatedAt } }
  content { ...content }
}` + contentFragment

const contentFragment = `
fragment content on Node {
  __typename
  ... on Issue { id number repository { id databaseId nameWithOwner isPrivate } }
  ... on PullRequest { id number repository { id databaseId nameWithOwner isPrivate } }
}`

// projectItem is an Item as GitHub has it.
type projectItem struct {
	ID         string
	CreatedAt  time.Time
	UpdatedAt  time.Time
	IsArchived bool
	Project    struct{ ID string }
	Status     struct {
		OptionID  string
		UpdatedAt time.Time
	}
	Content *content
}

// content is an issue or pull request.
type content struct {
	Type       string `json:"__typename"`
	ID         string
	Number     int64
	Repository struct {
		ID            string
		DatabaseID    int64
		NameWithOwner string
		IsPrivate     bool
	}
}

// itemMax is how long the texts of an item are together. A project has up to 50,000 items, and GitHub's
// are shorter.
const itemMax = 400

// item returns nil for a draft, and for an issue that the token can't see.
func (c *content) item() *Item {
	if c == nil || c.Number == 0 || length(c.ID, c.Repository.ID, c.Repository.NameWithOwner) > itemMax {
		return nil
	}
	return &Item{
		ContentID: c.ID, Repository: c.Repository.NameWithOwner, RepositoryID: c.Repository.DatabaseID,
		RepositoryNodeID: c.Repository.ID, Number: c.Number, PullRequest: c.Type == "PullRequest",
		RepositoryPrivate: c.Repository.IsPrivate,
	}
}

// item returns nil where content.item does.
func (i *projectItem) item() *Item {
	if i == nil {
		return nil
	}
	item := i.Content.item()
	if item != nil && length(item.ContentID, item.Repository, item.RepositoryNodeID, i.ID, i.Project.ID, i.Status.OptionID) > itemMax {
		return nil
	}
	if item != nil {
		item.ID, item.ProjectID, item.UpdatedAt, item.Archived = i.ID, i.Project.ID, i.UpdatedAt, i.IsArchived
		item.StatusID, item.StatusAt = i.Status.OptionID, i.Status.UpdatedAt
		item.CreatedAt = i.CreatedAt
	}
	return item
}

const itemsQuery = `query($project: ID!, $after: String) {
  project: node(id: $project) { ... on ProjectV2 { items(first: 100, after: $after) {
    pageInfo { hasNextPage endCursor } nodes { ...item }
  } } }
}` + itemFragment

// itemsPage is the response to itemsQuery.
type itemsPage struct {
	Project struct {
		Items struct {
			PageInfo pageInfo
			Nodes    [100]*projectItem
		}
	}
	failed [100]bool
}

// markFailed implements partialList.
func (p *itemsPage) markFailed(e *queryError) bool {
	at, err := strconv.Atoi(string(e.Path[3])) // after project, items and nodes
	if err != nil || at < 0 || at >= len(p.failed) {
		return false
	}
	p.failed[at] = true
	return true
}

// ProjectItems returns the issues and pull requests among the next 100 items of a project that are not
// archived. after is "", or what the previous page returned as next, which is "" at the end.
func (c *Client) ProjectItems(ctx context.Context, projectID, after string) (page []Item, next string, err error) {
	variables := map[string]any{"project": projectID}
	if after != "" {
		variables["after"] = after
	}
	got, err := query[itemsPage](ctx, c, itemsQuery, variables)
	if err != nil {
		return nil, "", err
	}
	items := &got.Project.Items
	for at, node := range items.Nodes {
		i := node.item()
		if got.failed[at] {
			i = cmp.Or(i, &Item{})
			i.Unreadable = true
		}
		if i != nil {
			page = append(page, *i)
		}
	}
	if items.PageInfo.HasNextPage {
		next = items.PageInfo.EndCursor
	}
	return page, next, nil
}

// ProjectItem returns an item of a project by its id; nil if it is a draft or can't be seen.
func (c *Client) ProjectItem(ctx context.Context, itemID string) (*Item, error) {
	got, err := query[struct{ Item *projectItem }](ctx, c, `query($id: ID!) { item: node(id: $id) { ...item } }`+itemFragment, map[string]any{"id": itemID})
	if isNotFound(err) {
		return nil, nil
	}
	return got.Item.item(), err
}

// Content returns an issue or pull request by its node id, such as the content of an item that was
// taken off a project: only where it is. It returns nil for a draft, or if it can't be seen.
func (c *Client) Content(ctx context.Context, nodeID string) (*Item, error) {
	got, err := query[struct{ Content *content }](ctx, c, `query($id: ID!) { content: node(id: $id) { ...content } }`+contentFragment, map[string]any{"id": nodeID})
	if isNotFound(err) {
		return nil, nil
	}
	return got.Content.item(), err
}

const itemOfQuery = `query($owner: String!, $name: String!, $number: Int!) {
  repository(owner: $owner, name: $name) { issue: issueOrPullRequest(number: $number) {
    ... on Issue { id projectItems(first: 100) { nodes { ...item } } }
    ... on PullRequest { id projectItems(first: 100) { nodes { ...item } } }
  } }
}` + itemFragment

// ItemOf returns what stands for an issue on a project; nil if it is not on the project. It is also nil if
// the project and the issue have different owners: GitHub then omits the item.
func (c *Client) ItemOf(ctx context.Context, projectID, repo string, number int64) (*Item, error) {
	item, _, err := c.itemOf(ctx, projectID, repo, number)
	return item, err
}

// itemOf returns the id of the issue, too.
func (c *Client) itemOf(ctx context.Context, projectID, repo string, number int64) (item *Item, issueID string, err error) {
	owner, name, _ := strings.Cut(repo, "/")
	got, err := query[struct {
		Repository struct {
			Issue struct {
				ID           string
				ProjectItems struct{ Nodes [100]*projectItem }
			}
		}
	}](ctx, c, itemOfQuery, map[string]any{"owner": owner, "name": name, "number": number})
	issue := &got.Repository.Issue
	for _, node := range issue.ProjectItems.Nodes {
		if node != nil && node.Project.ID == projectID {
			item = node.item()
		}
	}
	return item, issue.ID, err
}

const addItem = `mutation($project: ID!, $content: ID!) {
  added: addProjectV2ItemById(input: {projectId: $project, contentId: $content}) { item { ...item } }
}` + itemFragment

// AddToProject puts an issue on a project, unless it is there, and returns its item.
func (c *Client) AddToProject(ctx context.Context, projectID, repo string, number int64) (*Item, error) {
	item, issueID, err := c.itemOf(ctx, projectID, repo, number)
	if item != nil || err != nil {
		return item, err
	}
	type result struct{ Added struct{ Item *projectItem } }
	variables := map[string]any{"project": projectID, "content": issueID}
	got, err := query[result](ctx, c, addItem, variables)
	if hasStatus(err, http.StatusUnprocessableEntity) {
		// GitHub rejects the loser of two simultaneous additions. A later one returns the existing item.
		got, err = query[result](ctx, c, addItem, variables)
	}
	if item = got.Added.Item.item(); item == nil && err == nil {
		err = notFound("GitHub did not return the issue's item on the project")
	}
	return item, err
}

const (
	setStatus = `mutation($project: ID!, $field: ID!, $item: ID!, $option: String!) {
  set: updateProjectV2ItemFieldValue(input: {projectId: $project, fieldId: $field, itemId: $item, value: {singleSelectOptionId: $option}}) {
    item: projectV2Item { updatedAt }
  }
}`
	clearStatus = `mutation($project: ID!, $field: ID!, $item: ID!) {
  set: clearProjectV2ItemFieldValue(input: {projectId: $project, fieldId: $field, itemId: $item}) {
    item: projectV2Item { updatedAt }
  }
}`
)

// SetStatus sets the status of an item, or takes it away if the option is "". It returns the time of
// the change.
func (c *Client) SetStatus(ctx context.Context, projectID, fieldID, itemID, optionID string) (at time.Time, err error) {
	text, variables := clearStatus, map[string]any{"project": projectID, "field": fieldID, "item": itemID}
	if optionID != "" {
		text, variables["option"] = setStatus, optionID
	}
	got, err := query[struct {
		Set struct{ Item struct{ UpdatedAt time.Time } }
	}](ctx, c, text, variables)
	return got.Set.Item.UpdatedAt, err
}
