package serve

import (
	"errors"
	"strings"

	"github.com/triggerd/triggerd/internal/web"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// applicationFlags name the product whose customers are members.
type applicationFlags struct {
	ApplicationName string `help:"The name of your product. Members see it instead of triggerd. It needs --application-url." placeholder:"NAME"`
	ApplicationURL  string `name:"application-url" help:"The page of your product that sends members here, such as 'https://app.example/$${tenant}/automations'. Their header and an ended session lead there." placeholder:"URL"`
}

// application returns nil if neither flag is set.
func (f applicationFlags) application() (*web.Application, error) {
	a := &web.Application{Name: strings.TrimSpace(f.ApplicationName), URL: strings.TrimSpace(f.ApplicationURL)}
	switch {
	case a.Name == "" && a.URL == "":
		return nil, nil
	case a.Name == "":
		return nil, tracker.Fieldf("--application-name", "is required with --application-url")
	case a.URL == "":
		return nil, tracker.Fieldf("--application-url", "is required with --application-name")
	}
	if bad, ok := errors.AsType[*tracker.FieldError](a.Validate()); ok {
		return nil, tracker.Fieldf("--application-"+bad.Field, "%s", bad.Want)
	}
	return a, nil
}
