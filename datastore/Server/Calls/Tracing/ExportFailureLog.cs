// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;

namespace Raft.Server.Calls.Tracing;

/// <summary>Warns once for each series of failed exports. The SDK reports them only as events, which the native server lacks.</summary>
/// <remarks>The exporter sends one request at a time.</remarks>
internal sealed class ExportFailureLog(HttpMessageHandler inner, TimeProvider time, ILogger logger) : DelegatingHandler(inner)
{
    private const int ResponseBytesMax = 4 << 20;
    private const string StatusHeader = "grpc-status";

    /// <summary>An overloaded collector rejects some exports and accepts others, which counts as one series.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromMinutes(1);

    private long? _lastFailure;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        HttpResponseMessage? response = null;
        try
        {
            response = await base.SendAsync(request, cancellationToken);
            await response.Content.LoadIntoBufferAsync(ResponseBytesMax, cancellationToken); // the status follows the body
            Record(request, FindProblem(response));
            return response;
        }
        catch (Exception error)
        {
            response?.Dispose();
            Record(request, error is OperationCanceledException ? "the collector did not respond in time" : Describe(error));
            throw;
        }
    }

    /// <summary>Omits the collector's own message, which may quote the token.</summary>
    private static string? FindProblem(HttpResponseMessage response)
    {
        var hasStatus = response.TrailingHeaders.TryGetValues(StatusHeader, out var values)
            || response.Headers.TryGetValues(StatusHeader, out values);
        if (!hasStatus || !Enum.TryParse<StatusCode>(values!.First(), out var status))
            return $"the response has HTTP status {(int)response.StatusCode}, and no gRPC status";
        return status == StatusCode.OK ? null : $"the collector responded with status {status}";
    }

    private static string Describe(Exception error) =>
        error.InnerException is { } cause && !error.Message.Contains(cause.Message, StringComparison.Ordinal)
            ? $"{error.Message} {Describe(cause)}"
            : error.Message;

    private void Record(HttpRequestMessage request, string? problem)
    {
        if (problem is not null)
        {
            if (_lastFailure is null)
                logger.TracesNotExported($"{request.RequestUri!.Scheme}://{request.RequestUri.Authority}", problem);
            _lastFailure = time.GetTimestamp();
        }
        else if (_lastFailure is { } last && time.GetElapsedTime(last) >= RecoveryTime)
        {
            _lastFailure = null;
        }
    }
}
