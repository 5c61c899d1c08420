package main

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/filetree"
)

// repository has a host, because engines would look for a bare name in a public registry.
const repository = "localhost/quorumail"

// image holds everything that the archive depends on.
type image struct {
	binary, licenses []byte
	version          string
	platform         platform
	created          time.Time
}

type platform struct {
	Architecture string `json:"architecture"`
	OS           string `json:"os"`
}

// object is a JSON object. Its keys are encoded in sorted order.
type object = map[string]any

const mediaPrefix = "application/vnd.oci.image."

var validTag = regexp.MustCompile(`^\w[\w.-]{0,127}$`)

func (im image) archive() ([]byte, error) {
	tag := strings.NewReplacer("+", "_", "~", "-").Replace(im.version)
	if !validTag.MatchString(tag) {
		return nil, fmt.Errorf("the version %q cannot be an image tag", im.version)
	}
	root, err := filetree.Tar(im.rootFS(), "", im.created)
	if err != nil {
		return nil, err
	}
	layer := newBlob("layer.v1.tar+gzip", compress(root))
	config := newBlob("config.v1+json", encode(im.config(digest(root))))
	manifest := newBlob("manifest.v1+json", encode(object{
		"schemaVersion": 2, "mediaType": mediaPrefix + "manifest.v1+json", "config": config, "layers": []blob{layer},
	}))
	manifest.Platform = im.platform
	manifest.Annotations = object{
		"org.opencontainers.image.ref.name": tag,
		// containerd and Podman take the name from here.
		"io.containerd.image.name": repository + ":" + tag,
	}
	index := object{"schemaVersion": 2, "mediaType": mediaPrefix + "index.v1+json", "manifests": []blob{manifest}}
	docker := []object{{"Config": config.path(), "Layers": []string{layer.path()}, "RepoTags": []string{repository + ":" + tag}}}
	entries := []filetree.Entry{
		filetree.File("/oci-layout", 0o644, encode(object{"imageLayoutVersion": "1.0.0"})),
		filetree.File("/index.json", 0o644, encode(index)),
		filetree.File("/manifest.json", 0o644, encode(docker)),
	}
	for _, b := range []blob{manifest, config, layer} {
		entries = append(entries, filetree.File("/"+b.path(), 0o644, b.content))
	}
	return filetree.Tar(entries, "", im.created)
}

// config returns the image configuration, given the digest of the uncompressed layer.
func (im image) config(diffID string) object {
	ports := object{}
	for _, port := range []int{25, 110, 143, 443, 465, 587, 993, 995, 4190} {
		ports[fmt.Sprintf("%d/tcp", port)] = object{}
	}
	return object{
		"architecture": im.platform.Architecture,
		"os":           im.platform.OS,
		"created":      im.created,
		"rootfs":       object{"type": "layers", "diff_ids": []string{diffID}},
		"history":      []object{{"created": im.created, "created_by": "ociimage"}},
		"config": object{
			"User":         fmt.Sprintf("%[1]d:%[1]d", userID), // Kubernetes can verify runAsNonRoot only for a number
			"Entrypoint":   []string{binaryPath},
			"Cmd":          []string{"container"},
			"Env":          []string{"PATH=/usr/sbin:/usr/bin"},
			"WorkingDir":   "/",
			"Volumes":      object{volume: object{}},
			"ExposedPorts": ports,
			"StopSignal":   "SIGTERM",
			"Healthcheck": object{ // Docker's extension; OCI reserves the field
				"Test":     []string{"CMD", binaryPath, "container", "health"},
				"Interval": 10 * time.Second, "Timeout": 10 * time.Second, "StartPeriod": 5 * time.Minute, "Retries": 3,
			},
			"Labels": object{
				"org.opencontainers.image.title":       "Quorumail",
				"org.opencontainers.image.description": "Highly available mail server",
				"org.opencontainers.image.version":     im.version,
				"org.opencontainers.image.created":     im.created,
			},
		},
	}
}

// blob is a file of the layout. It is encoded as its OCI descriptor.
type blob struct {
	MediaType   string   `json:"mediaType"`
	Digest      string   `json:"digest"`
	Size        int      `json:"size"`
	Platform    platform `json:"platform,omitzero"`
	Annotations object   `json:"annotations,omitempty"`

	content []byte
}

func newBlob(kind string, content []byte) blob {
	return blob{MediaType: mediaPrefix + kind, Digest: digest(content), Size: len(content), content: content}
}

func (b blob) path() string { return "blobs/" + strings.Replace(b.Digest, ":", "/", 1) }

func digest(content []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(content)) }

func encode(v any) []byte {
	raw, err := json.Marshal(v)
	if err != nil {
		panic(err) // all values are literals in this file
	}
	return raw
}

func compress(content []byte) []byte {
	var buf bytes.Buffer
	w := gzip.NewWriter(&buf)
	_, _ = w.Write(content) // a bytes.Buffer does not fail
	_ = w.Close()
	return buf.Bytes()
}
