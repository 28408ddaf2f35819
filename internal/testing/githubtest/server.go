package githubtest

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/getkin/kin-openapi/openapi3filter"
)

// restPath and graphQLPath are where the APIs of a GitHub Enterprise Server are. As at
// api.github.com, they are at the root, too.
const (
	restPath    = "/api/v3"
	graphQLPath = "/api/graphql"
)

// Request is a request to an API, which is as GitHub wants it.
type Request struct {
	Operation string // such as issues/update, or "graphql"
	By        string // the login of the one whose token it has; "" if the token is not valid
	Path      map[string]string
	Query     url.Values
	Body      map[string]any
}

// Answer is an answer that a test gives instead of GitHub.
type Answer struct {
	Status int
	Header map[string]string
	Body   any
	// Lost breaks the connection instead.
	Lost bool
}

// call is a request that is being answered.
type call struct {
	Request
	gh     *GitHub
	http   *http.Request
	by     *identity
	input  *openapi3filter.RequestValidationInput // nil for GraphQL
	query  *query                                 // nil for REST
	known  map[string]bool                        // the parameters and fields that were looked at
	header map[string]string                      // of the answer
}

// Divert lets f serve the requests that another stand-in knows, such as those of git. It reports whether it did.
func (gh *GitHub) Divert(f func(http.ResponseWriter, *http.Request) bool) { gh.divert.Store(&f) }

func (gh *GitHub) serve(w http.ResponseWriter, r *http.Request) {
	if divert := gh.divert.Load(); divert != nil && (*divert)(w, r) {
		return
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the client went away
	}
	if gh.page(w, r, body) {
		return
	}
	if !strings.HasPrefix(r.URL.Path, "/api/") {
		r.URL.Path = restPath + r.URL.Path
		if r.URL.Path == restPath+"/graphql" {
			r.URL.Path = graphQLPath
		}
	}
	gh.byNumber(r.URL)
	c := &call{gh: gh, http: r, known: map[string]bool{}, header: map[string]string{}}
	c.Query = r.URL.Query()
	if r.URL.Path == graphQLPath {
		c.Operation = "graphql"
	} else {
		if c.input, err = checkRequest(r, body); err != nil {
			gh.t.Errorf("githubtest: %s %s is not as GitHub wants it: %v", r.Method, r.URL, err)
			w.WriteHeader(http.StatusNotImplemented)
			return
		}
		c.Operation, c.Path = c.input.Route.Operation.OperationID, c.input.PathParams
	}
	if len(body) > 0 {
		if err := json.Unmarshal(body, &c.Body); err != nil {
			gh.t.Errorf("githubtest: the body of %s is not a JSON object: %v", c.Operation, err)
		}
	}
	if c.Operation == "graphql" {
		if err := c.parseQuery(); err != nil {
			gh.t.Errorf("githubtest: a query is not as GitHub wants it: %v\n%v", err, c.Body["query"])
			w.WriteHeader(http.StatusNotImplemented)
			return
		}
	}
	c.send(w, c.answer())
}

// byNumber replaces the number of a repository in an address by its name. Redirects have numbers.
func (gh *GitHub) byNumber(u *url.URL) {
	rest, is := strings.CutPrefix(u.Path, restPath+"/repositories/")
	number, rest, _ := strings.Cut(rest, "/")
	gh.mu.Lock()
	defer gh.mu.Unlock()
	for _, r := range gh.repos {
		if is && strconv.FormatInt(r.ID, 10) == number {
			u.Path = strings.TrimSuffix(restPath+"/repos/"+r.Name+"/"+rest, "/")
		}
	}
}

// answer returns the answer to a request, and carries it out.
func (c *call) answer() Answer {
	gh := c.gh
	gh.mu.Lock()
	c.header["Date"] = gh.clock().UTC().Format(http.TimeFormat)
	c.by = gh.identify(c.http)
	if c.by != nil && c.by.account != nil {
		c.By = c.by.account.login
		if c.by.scopes != nil {
			c.header["X-OAuth-Scopes"] = strings.Join(c.by.scopes, ", ")
		}
	}
	c.count()
	intercept := gh.intercept
	gh.mu.Unlock()
	if intercept != nil {
		gh.one.Lock()
		a := intercept(c.Request)
		gh.one.Unlock()
		if a != nil {
			return *a
		}
	}
	gh.mu.Lock()
	defer gh.mu.Unlock()
	if a := c.refusal(); a != nil {
		return *a
	}
	a := c.revalidate(c.perform())
	if lost := slices.Index(gh.lose, c.lostName()); lost >= 0 {
		gh.lose = slices.Delete(gh.lose, lost, lost+1)
		gh.lost++
		a = Answer{Lost: true}
	}
	return a
}

// perform carries out an operation.
func (c *call) perform() (a Answer) {
	defer func() {
		switch stopped := recover().(type) {
		case nil:
		case Answer:
			a = stopped
		default:
			panic(stopped)
		}
	}()
	f := operations[c.Operation]
	if c.Operation == "graphql" {
		f = (*call).graphQL
	}
	if onlyApps := forApps[c.Operation]; onlyApps != nil {
		if f = onlyApps; c.by == nil || c.by.app == nil {
			return problem(http.StatusUnauthorized, "A JSON web token could not be decoded")
		}
	} else if c.Operation != "apps/create-from-manifest" {
		if c.by == nil || c.by.account == nil {
			return problem(http.StatusUnauthorized, "Bad credentials")
		}
		if a := c.allowed(); a != nil {
			return *a
		}
	}
	if f == nil {
		c.gh.t.Errorf("githubtest: the answer to %s is not there yet", c.Operation)
		return Answer{Status: http.StatusNotImplemented}
	}
	a = f(c)
	if c.query != nil || a.Status/100 != 2 {
		return a
	}
	for name := range c.Query {
		if !c.known[name] {
			c.gh.t.Errorf("githubtest: the parameter %s of %s is not there yet", name, c.Operation)
		}
	}
	for name := range c.Body {
		if !c.known[name] {
			c.gh.t.Errorf("githubtest: the field %s of %s is not there yet", name, c.Operation)
		}
	}
	return a
}

// send sends an answer. A success has to be as GitHub describes it.
func (c *call) send(w http.ResponseWriter, a Answer) {
	if a.Lost {
		panic(http.ErrAbortHandler)
	}
	var body []byte
	if a.Body != nil {
		body = encode(a.Body)
		w.Header().Set("Content-Type", "application/json; charset=utf-8")
	}
	for _, header := range []map[string]string{c.header, a.Header} {
		for name, value := range header {
			w.Header().Set(name, value)
		}
	}
	if c.input != nil && a.Status/100 == 2 {
		// The entries of a list are all alike, and 100 take long.
		short := body
		if list, ok := a.Body.([]object); ok && len(list) > 3 {
			short = encode(append(slices.Clone(list[:2]), list[len(list)-1]))
		}
		if err := checkAnswer(c.input, a.Status, w.Header(), short); err != nil {
			c.gh.t.Errorf("githubtest: GitHub would not answer %s so: %v", c.Operation, err)
		}
	}
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(a.Status)
	_, _ = w.Write(body)
}

// problem is the answer to a request that is refused.
func problem(status int, message string) Answer {
	return Answer{Status: status, Body: object{
		"message": message, "documentation_url": "https://docs.github.com/rest", "status": strconv.Itoa(status),
	}}
}

// invalid is the answer to a request that is well-formed, but not possible.
func invalid(resource, message string) Answer {
	a := problem(http.StatusUnprocessableEntity, "Validation Failed")
	a.Body.(object)["errors"] = []object{{"resource": resource, "code": "custom", "message": message}}
	return a
}

// ok is the usual answer.
func ok(body any) Answer { return Answer{Status: http.StatusOK, Body: body} }

func created(body any) Answer { return Answer{Status: http.StatusCreated, Body: body} }

func noContent() Answer { return Answer{Status: http.StatusNoContent} }

// param returns a parameter, or what it is by default.
func (c *call) param(name, otherwise string) string {
	c.known[name] = true
	if c.Query.Has(name) {
		return c.Query.Get(name)
	}
	return otherwise
}

// field returns a field of the body, and whether it is there.
func field[T any](c *call, name string) (v T, has bool) {
	c.known[name] = true
	v, has = c.Body[name].(T)
	return v, has
}

// text returns a field of the body, or the text that it has now.
func (c *call) text(name, now string) string {
	if _, has := c.Body[name]; !has {
		return now
	}
	text, _ := field[string](c, name)
	return text
}

// names returns a list in which each entry is a text or an object with the key.
func names(list []any, key string) (out []string) {
	for _, v := range list {
		if o, ok := v.(object); ok {
			v = o[key]
		}
		out = append(out, fmt.Sprint(v))
	}
	return out
}

// number returns a number in the path.
func (c *call) number(name string) int64 {
	n, err := strconv.ParseInt(c.Path[name], 10, 64)
	if err != nil {
		panic(problem(http.StatusNotFound, "Not Found"))
	}
	return n
}

// pageSize returns how many entries a page has, and which page the request asks for.
func (c *call) pageSize() (size, page int) {
	size, _ = strconv.Atoi(c.param("per_page", "30"))
	page, _ = strconv.Atoi(c.param("page", "1"))
	return min(max(size, 1), 100), max(page, 1)
}

// link tells in the answer's header where another page is: at the same address, with other
// parameters.
func (c *call) link(name string, parameters ...string) {
	q := c.http.URL.Query()
	for pair := range slices.Chunk(parameters, 2) {
		q.Set(pair[0], pair[1])
	}
	if c.header["Link"] != "" {
		c.header["Link"] += ", "
	}
	c.header["Link"] += fmt.Sprintf(`<%s%s?%s>; rel="%s"`, c.gh.URL, c.http.URL.Path, q.Encode(), name)
}

// paged returns the page of a list that the request asks for, and tells where the others are.
func paged[T any](c *call, list []T) []T {
	size, page := c.pageSize()
	last := max(1, (len(list)+size-1)/size)
	if page > 1 {
		c.link("prev", "page", strconv.Itoa(page-1))
		c.link("first", "page", "1")
	}
	if page < last {
		c.link("next", "page", strconv.Itoa(page+1))
		c.link("last", "page", strconv.Itoa(last))
	}
	from := min((page-1)*size, len(list))
	return list[from:min(from+size, len(list))]
}

// objects returns the JSON of each entry.
func objects[T interface{ object() object }](list []T) []object {
	out := make([]object, len(list))
	for i, v := range list {
		out[i] = v.object()
	}
	return out
}
