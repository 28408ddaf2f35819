package address

import (
	"cmp"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// These are for regular expressions that search prose. Neither has a group.
const (
	// IssueURLPattern matches the URL of an issue.
	IssueURLPattern = `https?://[^\s/]+(?:/[\w.~-]+){2,}?/issues/\d+`
	// NumberedPattern matches the part of a URL that makes it a reference to an issue or a pull request.
	NumberedPattern = `/(?:issues|pulls?)/\d`
)

var (
	anyPullPath = lazyregexp.MustCompile(`/(?:pulls?|merge_requests|pull-requests)/(\d+)(?:/|$)`)
	jobPath     = lazyregexp.MustCompile(`/actions/runs/(\d+)/jobs/\d+$`)

	// attachmentPath matches the paths below a server at which it serves the files of issues and comments.
	attachmentPath = lazyregexp.MustCompile(`^(/\w[\w.-]*/\.?[\w-][\w.-]*)?/(attachments|user-attachments/assets|assets/\d+)/[\w-]+$`)
	// relativeAttachment matches a relative link to one, without a sub-path.
	relativeAttachment = lazyregexp.MustCompile(`^(?:/[\w.-]+/[\w.-]+/|\.?/)?((?:user-)?attachments/.*)$`)
	// attachmentLink matches the start of a link in Markdown or HTML that may be such a link.
	attachmentLink = lazyregexp.MustCompile(`(\]\(<?|\]: +|\b(?:src|href)=["'])([\w./~-]*attachments/)`)
)

// PullNumber returns the number in a path that looks like a pull request's on any forge, for display; "" for another.
func PullNumber(path string) string { return firstGroup(anyPullPath, path) }

// RunOfJob returns the number of the run in the address of a job of Gitea Actions; "" for another address.
func RunOfJob(link string) string { return firstGroup(jobPath, link) }

func firstGroup(form *lazyregexp.Regexp, text string) string {
	if m := form.FindStringSubmatch(text); m != nil {
		return m[1]
	}
	return ""
}

// Absolute returns the URL of a server's link that begins with a slash, with or without the sub-path. It returns
// other links as they are.
func Absolute(server, link string) string {
	if !strings.HasPrefix(link, "/") {
		return link
	}
	return server + withoutSubPath(server, link)
}

func withoutSubPath(server, path string) string {
	if rest, ok := strings.CutPrefix(path, SubPath(server)+"/"); ok {
		return "/" + rest
	}
	return path
}

// AttachmentPath returns the path of an attachment after its server's address; "" if a link leads elsewhere.
func AttachmentPath(server, link string) string {
	if path, ok := Below(server, link); ok && attachmentPath.MatchString(path) {
		return path
	}
	return ""
}

// ResolveAttachment returns the URL of a relative link to an attachment in the text of an issue or a pull request,
// whose address is page. Forges resolve those against their server. It returns other links as they are.
func ResolveAttachment(page, link string) string {
	server := ServerOfIssue(page)
	path := cmp.Or(firstGroup(relativeAttachment, link), firstGroup(relativeAttachment, withoutSubPath(server, link)))
	if server == "" || path == "" {
		return link
	}
	return server + "/" + path
}

// ResolveAttachments applies ResolveAttachment to the links in Markdown.
func ResolveAttachments(page, text string) string {
	return attachmentLink.ReplaceAllStringFunc(text, func(found string) string {
		m := attachmentLink.FindStringSubmatch(found)
		return m[1] + ResolveAttachment(page, m[2])
	})
}
