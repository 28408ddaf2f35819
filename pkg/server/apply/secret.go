package apply

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// SecretRef says where a secret's text is: one of the two.
type SecretRef struct {
	Env  string `json:"env,omitempty" doc:"an environment variable of the machine that applies the file"`
	File string `json:"file,omitempty" doc:"a file on that machine; a relative path is resolved from this file"`
}

// field is the field of the reference that says where.
func (r SecretRef) field() string {
	if r.Env != "" {
		return ".env"
	}
	return ".file"
}

// read returns the text of a secret, without the line ends that files end with,
// or why there is none. Neither the text nor the name of the place is repeated:
// somebody may have written the secret where its name belongs.
func (p *Params) read(ref SecretRef) (text, why string) {
	switch {
	case p.Secrets != nil:
		given, ok := p.Secrets[ref]
		if !ok {
			return "", "its value was not sent: does it exist on the machine that applies the file?"
		}
		text = given
	case ref.Env != "":
		v, ok := p.Getenv(ref.Env)
		if !ok {
			return "", "the environment variable is not set"
		}
		text = v
	default:
		v, err := p.ReadFile(ref.File)
		if err != nil {
			return "", "the file can't be read" + fileReason(err)
		}
		if v, err = smallfile.Text(v); err != nil {
			return "", "the file can't be read: " + err.Error()
		}
		text = strings.TrimSpace(string(v))
	}
	text = strings.TrimRight(text, "\r\n")
	switch {
	case text == "":
		return "", "the secret is empty"
	case len(text) > config.SecretMaxBytes:
		return "", fmt.Sprintf("the secret is longer than %d bytes", config.SecretMaxBytes)
	}
	return text, ""
}

// planSecret stores the secret of a resource, if that is another one. While it is being
// rotated, both secrets are the stored one: a file that was not made for the rotation must not
// end it.
func (t *tenantPlan) planSecret(path string, ref *Secret, s *config.Secret, isNew bool) (details []string) {
	path += "." + s.Field
	switch {
	case t.file.skipsSecrets:
		return nil
	case *s.Is != "" && (ref == nil || ref.Initial && !t.replacesLost(ref, s)), ref == nil && s.Optional:
		return nil
	case ref == nil && isNew && s.Needed == "":
		t.errorf(path, "is required: there is no stored secret to keep")
		return nil
	case ref == nil:
		t.errorf(path, "%s", reason(s.Missing()))
		return nil
	}
	text, why := t.read(ref.SecretRef)
	if why == "" {
		changed, err := s.Set(t.Sealer, text)
		if changed {
			details = []string{s.Field + ": changed"}
		}
		why = reason(err)
	}
	if why != "" {
		t.errorf(path+ref.field(), "%s", why)
	}
	return details
}

// replacesLost reports whether the stored secret is lost, and the text of its replacement is available.
func (t *tenantPlan) replacesLost(ref *Secret, s *config.Secret) bool {
	_, why := t.read(ref.SecretRef)
	return why == "" && s.Lost(t.Sealer)
}

// reason returns the text of an error that repeats no value; "" if there is none.
func reason(err error) string {
	if err == nil {
		return ""
	}
	if fe, ok := errors.AsType[*tracker.FieldError](err); ok {
		return fe.Want
	}
	if refused, ok := errors.AsType[*trigger.RefusedError](err); ok {
		return refused.Why
	}
	return "is rejected"
}

// Secrets reads the texts of the secrets that the file names, by getenv and
// readFile, for somebody else who applies it. An initial one that can't be read
// is left out: it may not be needed. The error is an Errors.
func (f *File) Secrets(getenv func(string) (string, bool), readFile func(string) ([]byte, error)) (map[SecretRef]string, error) {
	p := Params{Getenv: getenv, ReadFile: readFile}
	out := make(map[SecretRef]string)
	var errs Errors
	for _, it := range f.items() {
		for field, ref := range it.secrets() {
			text, why := p.read(ref.SecretRef)
			if why == "" && !utf8.ValidString(text) {
				why = "the secret must be UTF-8 text"
			}
			switch {
			case why == "":
				out[ref.SecretRef] = text
			case !ref.Initial:
				errs = append(errs, f.errorf(it.path+"."+field+ref.field(), "%s", why))
			}
		}
	}
	return out, errs.orNil()
}

func (f *File) items() (out []item) {
	for path, t := range f.sections() {
		out = append(out, t.items(path)...)
	}
	return out
}

// Tenants returns the ids of the tenants that the file names.
func (f *File) Tenants() []string {
	ids := make([]string, len(f.tenants))
	for i := range f.tenants {
		ids[i] = f.tenants[i].ID
	}
	return ids
}

// fileReason is why a file can't be read, without its path.
func fileReason(err error) string {
	if pe, ok := errors.AsType[*fs.PathError](err); ok {
		return ": " + pe.Err.Error()
	}
	if errors.Is(err, fs.ErrNotExist) {
		return ": " + fs.ErrNotExist.Error()
	}
	return ""
}
