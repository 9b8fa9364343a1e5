// SPDX-License-Identifier: Apache-2.0

using System.Net;

namespace Raft.Operator.Host.Tests.Kubernetes;

/// <summary>Intercepts a Kubernetes client's requests and optionally returns a fake response.</summary>
/// <param name="respond">Receives the method and path, such as <c>GET /version</c>. Returns null to forward the request.</param>
internal sealed class RequestInterceptor(Func<string, (HttpStatusCode Status, string Body)?> respond) : DelegatingHandler
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        respond($"{request.Method} {request.RequestUri!.AbsolutePath.TrimEnd('/')}") is var (status, body)
            ? new HttpResponseMessage(status) { RequestMessage = request, Content = new StringContent(body) }
            : await base.SendAsync(request, cancellationToken);
}
