// SPDX-License-Identifier: Apache-2.0

using Raft.Metrics;

namespace Raft.Operator.Host.Metrics;

/// <summary>Counts API server requests by verb and resource, using the same names as RBAC rules.</summary>
internal sealed class ApiRequestCounter(MetricSet metrics) : DelegatingHandler
{
    private readonly MetricFamily<Counter> _requests = metrics.Counters(
        "raft_operator_api_requests_total", "Requests to the API server.", "verb", "resource");

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var (verb, resource) = Describe(request.Method, request.RequestUri!);
        _requests.With(verb, resource).Add(1);
        return base.SendAsync(request, cancellationToken);
    }

    /// <summary>Returns the verb and the resource of a request, such as <c>patch</c> and <c>raftclusters/status</c>.</summary>
    public static (string Verb, string Resource) Describe(HttpMethod method, Uri uri)
    {
        // The path is /api/VERSION or /apis/GROUP/VERSION, followed by [/namespaces/NAMESPACE]/RESOURCE[/NAME[/SUBRESOURCE]].
        var path = uri.AbsolutePath.Split('/', StringSplitOptions.RemoveEmptyEntries).AsSpan();
        var prefix = path is ["api", ..] ? 2 : 3;
        if (path is not ["api" or "apis", ..] || path.Length <= prefix)
            return ("get", "discovery");
        path = path[prefix..];
        if (path is ["namespaces", _, _, ..])
            path = path[2..];
        var resource = path is [_, _, var subresource, ..] ? $"{path[0]}/{subresource}" : path[0];
        return (VerbOf(method, uri, hasName: path.Length > 1), resource);
    }

    private static string VerbOf(HttpMethod method, Uri uri, bool hasName) => method.Method switch
    {
        "GET" when uri.Query.Contains("watch=", StringComparison.Ordinal) => "watch",
        "GET" => hasName ? "get" : "list",
        "POST" => "create",
        "PUT" => "update",
        "DELETE" => hasName ? "delete" : "deletecollection",
        var other => other.ToLowerInvariant(),
    };
}
