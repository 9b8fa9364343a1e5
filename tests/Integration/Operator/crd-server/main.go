// SPDX-License-Identifier: Apache-2.0

// Command crd-server serves custom resources with the validation of a current Kubernetes release, for tests.
//
// It is the part of kube-apiserver that handles CustomResourceDefinitions (k8s.io/apiextensions-apiserver), without built-in resources
// such as pods. It permits every request, so it must only listen on a loopback address.
package main

import (
	"flag"
	"net"
	"os"

	"k8s.io/apiextensions-apiserver/pkg/apiserver"
	"k8s.io/apiextensions-apiserver/pkg/cmd/server/options"
	"k8s.io/apiextensions-apiserver/pkg/generated/openapi"
	openapinamer "k8s.io/apiserver/pkg/endpoints/openapi"
	genericapiserver "k8s.io/apiserver/pkg/server"
	"k8s.io/klog/v2"
)

func main() {
	address := flag.String("listen", "127.0.0.1:0", "address of the HTTPS listener")
	etcd := flag.String("etcd", "", "URL of the etcd server that stores the resources")
	certificates := flag.String("certificates", "", "folder for the generated certificate")
	flag.Parse()
	if err := run(*address, *etcd, *certificates); err != nil {
		klog.Fatal(err)
	}
}

func run(address, etcd, certificates string) error {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}

	flags := options.NewCustomResourceDefinitionsServerOptions(os.Stdout, os.Stderr)
	recommended := flags.RecommendedOptions
	recommended.Etcd.StorageConfig.Transport.ServerList = []string{etcd}
	recommended.SecureServing.Listener = listener
	recommended.SecureServing.ServerCert.CertDirectory = certificates
	if err := recommended.SecureServing.MaybeDefaultWithSelfSignedCerts("localhost", nil, []net.IP{net.IPv4(127, 0, 0, 1)}); err != nil {
		return err
	}
	// All of these would call the kube-apiserver, which does not exist here.
	recommended.CoreAPI = nil
	recommended.Authentication = nil
	recommended.Authorization = nil
	recommended.Admission = nil
	recommended.Features = nil

	config, err := configure(flags)
	if err != nil {
		return err
	}
	server, err := config.New(genericapiserver.NewEmptyDelegate())
	if err != nil {
		return err
	}
	return server.GenericAPIServer.PrepareRun().RunWithContext(genericapiserver.SetupSignalContext())
}

func configure(flags *options.CustomResourceDefinitionsServerOptions) (apiserver.CompletedConfig, error) {
	generic := genericapiserver.NewRecommendedConfig(apiserver.Codecs)
	if err := flags.ServerRunOptions.ComponentGlobalsRegistry.Set(); err != nil {
		return apiserver.CompletedConfig{}, err
	}
	if err := flags.ServerRunOptions.ApplyTo(&generic.Config); err != nil {
		return apiserver.CompletedConfig{}, err
	}
	if err := flags.RecommendedOptions.ApplyTo(generic); err != nil {
		return apiserver.CompletedConfig{}, err
	}
	generic.MergedResourceConfig = apiserver.DefaultAPIResourceConfigSource()
	// kubectl explain and server-side apply read the schemas from these documents.
	namer := openapinamer.NewDefinitionNamer(apiserver.Scheme)
	generic.OpenAPIConfig = genericapiserver.DefaultOpenAPIConfig(openapi.GetOpenAPIDefinitions, namer)
	generic.OpenAPIV3Config = genericapiserver.DefaultOpenAPIV3Config(openapi.GetOpenAPIDefinitions, namer)

	config := apiserver.Config{GenericConfig: generic}
	config.ExtraConfig.CRDRESTOptionsGetter = options.NewCRDRESTOptionsGetter(
		*flags.RecommendedOptions.Etcd, nil, generic.StorageObjectCountTracker)
	completed := config.Complete()
	// In a complete cluster, the aggregator of kube-apiserver serves /apis.
	completed.GenericConfig.EnableDiscovery = true
	return completed, nil
}
