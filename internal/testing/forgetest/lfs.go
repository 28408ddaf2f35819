package forgetest

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"io"
	"net/http"
	"strings"
)

const lfsMediaType = "application/vnd.git-lfs+json"

// LFSObject returns the content of a Git LFS object, if it was uploaded. Its id is its SHA-256.
func (r *Repo) LFSObject(id string) (content string, ok bool) {
	stored, _ := r.lfs.Load(id)
	content, ok = stored.(string)
	return content, ok
}

// lfsRoutes serves the batch API of Git LFS with the basic transfer, and without locks.
func (f *Forge) lfsRoutes(mux *http.ServeMux) {
	route := func(method, path string, handle func(*Repo, http.ResponseWriter, *http.Request)) {
		mux.HandleFunc(method+" /{owner}/{name}/info/lfs/"+path, func(w http.ResponseWriter, r *http.Request) {
			f.mu.Lock()
			repo := f.repos[r.PathValue("owner")+"/"+strings.TrimSuffix(r.PathValue("name"), ".git")]
			f.mu.Unlock()
			if repo == nil {
				http.NotFound(w, r)
				return
			}
			handle(repo, w, r)
		})
	}
	route(http.MethodPost, "objects/batch", (*Repo).lfsBatch)
	route(http.MethodPut, "objects/{id}", (*Repo).lfsUpload)
	route(http.MethodGet, "objects/{id}", (*Repo).lfsDownload)
	route(http.MethodPost, "locks/verify", func(_ *Repo, w http.ResponseWriter, _ *http.Request) {
		lfsRespond(w, http.StatusOK, object{"ours": []object{}, "theirs": []object{}})
	})
}

func lfsRespond(w http.ResponseWriter, status int, body object) {
	w.Header().Set("Content-Type", lfsMediaType)
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body)
}

// authorizeUpload reports whether a request may write, and rejects it otherwise.
func authorizeUpload(w http.ResponseWriter, r *http.Request) bool {
	if _, token, _ := r.BasicAuth(); token == Token || token == NamelessToken {
		return true
	}
	w.Header().Set("WWW-Authenticate", `Basic realm="forge"`)
	lfsRespond(w, http.StatusUnauthorized, object{"message": "Unauthorized"})
	return false
}

func (r *Repo) lfsBatch(w http.ResponseWriter, request *http.Request) {
	var in struct {
		Operation string
		Objects   []struct {
			OID  string
			Size int64
		}
	}
	if err := json.NewDecoder(request.Body).Decode(&in); err != nil {
		lfsRespond(w, http.StatusBadRequest, object{"message": err.Error()})
		return
	}
	upload := in.Operation == "upload"
	if upload && !authorizeUpload(w, request) {
		return
	}
	header := object{}
	if authorization := request.Header.Get("Authorization"); authorization != "" {
		header["Authorization"] = authorization
	}
	objects := []object{}
	for _, wanted := range in.Objects {
		out := object{"oid": wanted.OID, "size": wanted.Size}
		action := object{"href": r.URL + "/info/lfs/objects/" + wanted.OID, "header": header}
		switch _, stored := r.LFSObject(wanted.OID); {
		case upload && stored: // there is nothing to do
		case upload, stored:
			out["actions"] = object{in.Operation: action}
		default:
			out["error"] = object{"code": http.StatusNotFound, "message": "Not Found"}
		}
		objects = append(objects, out)
	}
	lfsRespond(w, http.StatusOK, object{"transfer": "basic", "objects": objects})
}

func (r *Repo) lfsUpload(w http.ResponseWriter, request *http.Request) {
	if !authorizeUpload(w, request) {
		return
	}
	content, err := io.ReadAll(request.Body)
	sum := sha256.Sum256(content)
	if err != nil || hex.EncodeToString(sum[:]) != request.PathValue("id") {
		lfsRespond(w, http.StatusUnprocessableEntity, object{"message": "the content does not match its id"})
		return
	}
	r.lfs.Store(request.PathValue("id"), string(content))
}

func (r *Repo) lfsDownload(w http.ResponseWriter, request *http.Request) {
	content, ok := r.LFSObject(request.PathValue("id"))
	if !ok {
		http.NotFound(w, request)
		return
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	_, _ = io.Copy(w, strings.NewReader(content))
}
