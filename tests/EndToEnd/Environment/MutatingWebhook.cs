// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;

namespace Raft.EndToEnd.Tests.Environment;

/// <summary>Applies a JSON patch to each write of one cluster's StatefulSet, as a policy engine would.</summary>
internal sealed class MutatingWebhook(KubernetesAccess kubernetes, WebApplication server) : IAsyncDisposable
{
    public static async Task<MutatingWebhook> StartAsync(KubernetesAccess kubernetes, string cluster, string jsonPatch)
    {
        var address = await kubernetes.Machine.GetHostAddressAsync();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=webhook", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(address);
        request.CertificateExtensions.Add(names.Build());
        var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));

        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(address, 0, listener => listener.UseHttps(certificate)));
        var server = builder.Build();
        server.MapPost("/", (JsonObject review) => new
        {
            apiVersion = "admission.k8s.io/v1",
            kind = "AdmissionReview",
            response = new { uid = review["request"]!["uid"], allowed = true, patchType = "JSONPatch", patch = Encoding.UTF8.GetBytes(jsonPatch) },
        });
        await server.StartAsync();
        await kubernetes.ApplyAsync(
            $$"""
            apiVersion: admissionregistration.k8s.io/v1
            kind: MutatingWebhookConfiguration
            metadata: {name: raft-e2e}
            webhooks:
            - name: e2e.raft.io
              admissionReviewVersions: [v1]
              sideEffects: None
              objectSelector: {matchLabels: {raft.io/cluster: {{cluster}} } }
              rules: [{apiGroups: [apps], apiVersions: [v1], resources: [statefulsets], operations: [CREATE, UPDATE]}]
              clientConfig:
                url: {{server.Urls.Single()}}
                caBundle: {{Convert.ToBase64String(Encoding.UTF8.GetBytes(certificate.ExportCertificatePem()))}}
            """);
        return new MutatingWebhook(kubernetes, server);
    }

    public async ValueTask DisposeAsync()
    {
        await kubernetes.KubectlAsync("delete", "mutatingwebhookconfiguration", "raft-e2e");
        await server.DisposeAsync();
    }
}
