// Ociimage writes Quorumail's container image as a tar archive, without a container engine.
//
// Usage:
//
//	go run ./internal/cmd/ociimage -binary FILE -version V -licenses FILE -out FILE.tar
//
// The binary must be a static Linux build, and decides the image's architecture. All timestamps come
// from SOURCE_DATE_EPOCH (default 0), and the CA roots from a Go module, so the same inputs and Go
// version give the same bytes on every host.
//
// The archive is an OCI image layout with one layer. It also has the manifest.json that
// "docker load" reads. The image is named localhost/quorumail:V.
package main
