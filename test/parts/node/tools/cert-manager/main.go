// cert-manager's controllers, CA injector and HTTP-01 solver in one program. Its Go module has them only as libraries.
// With the flags that cert-manager gives a solver's pod, the program is the solver. Otherwise it runs the rest
// against the cluster in KUBECONFIG. cert-manager's webhook is not included.
package main

import (
	"context"
	"flag"
	"log"
	"os"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	"github.com/cert-manager/cert-manager/pkg/controller"
	"github.com/cert-manager/cert-manager/pkg/controller/cainjector"
	"github.com/cert-manager/cert-manager/pkg/issuer/acme/http/solver"
	"github.com/cert-manager/cert-manager/pkg/util/feature"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	// Each of these packages registers a controller or a type of issuer.
	_ "github.com/cert-manager/cert-manager/pkg/controller/acmechallenges"
	_ "github.com/cert-manager/cert-manager/pkg/controller/acmeorders"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificate-shim/gateways"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificate-shim/ingresses"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificate-shim/listenerset"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/acme"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/approver"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/ca"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/selfsigned"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/issuing"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/keymanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/readiness"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/requestmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/revisionmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/trigger"
	_ "github.com/cert-manager/cert-manager/pkg/controller/clusterissuers"
	_ "github.com/cert-manager/cert-manager/pkg/controller/issuers"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/acme"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/ca"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/selfsigned"
)

const workersPerController = 5

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func controllerOptions(solverImage, nameserver string) controller.ContextOptions {
	var options controller.ContextOptions
	options.Kubeconfig = os.Getenv("KUBECONFIG")
	options.ClusterResourceNamespace = "cert-manager"
	options.EnableGatewayAPI = true
	options.EnableGatewayAPIListenerSet = true
	options.DefaultIssuerKind = "Issuer"
	options.DefaultIssuerGroup = "cert-manager.io"
	options.CertificateRequestMinimumBackoffDuration = time.Hour
	options.CertificateRequestMaximumBackoffDuration = time.Hour
	options.MaxConcurrentChallenges = 10
	options.HTTP01SolverImage = solverImage
	options.HTTP01SolverNameservers = []string{nameserver}
	options.HTTP01SolverResourceLimitsCPU = resource.MustParse("1")
	options.HTTP01SolverResourceLimitsMemory = resource.MustParse("256Mi")
	// This is also the pause between the self checks of an HTTP-01 challenge.
	options.DNS01CheckRetryPeriod = time.Second
	return options
}

func startControllers(ctx context.Context, options controller.ContextOptions) {
	check(feature.DefaultMutableFeatureGate.Set("ListenerSets=true"))
	factory, err := controller.NewContextFactory(ctx, options)
	check(err)
	for _, construct := range controller.Known() {
		each, err := construct(factory)
		check(err)
		go func() { check(each.Run(workersPerController, ctx)) }()
	}
	shared, err := factory.Build()
	check(err)
	shared.SharedInformerFactory.Start(ctx.Done())
	shared.KubeSharedInformerFactory.Start(ctx.Done())
	shared.HTTP01ResourceMetadataInformersFactory.Start(ctx.Done())
	shared.GWShared.Start(ctx.Done())
}

func runInjector(ctx context.Context) {
	ctrl.SetLogger(klog.Background())
	config := ctrl.GetConfigOrDie()
	// The injector takes the name of its field manager from this.
	config.UserAgent = "cert-manager-cainjector"
	manager, err := ctrl.NewManager(config, ctrl.Options{Metrics: metrics.Options{BindAddress: "0"}})
	check(err)
	check(certmanagerv1.AddToScheme(manager.GetScheme()))
	check(cainjector.RegisterAllInjectors(ctx, manager, cainjector.SetupOptions{
		EnableCertificatesDataSource: true,
		EnabledReconcilersFor:        map[string]bool{cainjector.ValidatingWebhookConfigurationName: true},
	}))
	check(manager.Start(ctx))
}

func main() {
	var challenge solver.HTTP01Solver
	flag.IntVar(&challenge.ListenPort, "listen-port", 0, "the solver's port")
	flag.StringVar(&challenge.Domain, "domain", "", "the challenge's host")
	flag.StringVar(&challenge.Token, "token", "", "the challenge's token")
	flag.StringVar(&challenge.Key, "key", "", "the response to the challenge")
	solverImage := flag.String("solver-image", "", "an image of this program")
	nameserver := flag.String("nameserver", "", "the DNS server for self checks, as HOST:PORT")
	flag.Parse()

	if challenge.ListenPort != 0 {
		log.Fatal(challenge.Listen(klog.Background()))
	}
	ctx := context.Background()
	startControllers(ctx, controllerOptions(*solverImage, *nameserver))
	runInjector(ctx)
}
