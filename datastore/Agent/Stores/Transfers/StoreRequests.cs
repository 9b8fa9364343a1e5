// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Net.Sockets;
using System.Security.Authentication;
using Raft.Client;

namespace Raft.Agent.Stores.Transfers;

/// <summary>Applies the same timeouts, retries and error messages to all providers. The retries of their SDKs are disabled.</summary>
internal sealed class StoreRequests(IStoreProvider provider, StoreLimits limits, ILogger logger)
{
    private const int DetailLengthMax = 300, CausesLengthMax = 1_000;

    // The timeout multiplier for commits. A store assembles the parts before it responds to a commit, which takes much longer than other
    // requests.
    private const int CommitTimeoutFactor = 8;

    private static readonly ExponentialBackoff Backoff = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(10));
    private static readonly TimeSpan AbortTimeout = TimeSpan.FromSeconds(5);

    public async Task<T> GetAsync<T>(string verb, string key, Func<CancellationToken, Task<T>> send, CancellationToken cancellationToken)
    {
        T result = default!;
        await RetryAsync(verb, key, limits.SilenceTimeout, async timer => result = await send(timer.Token), cancellationToken);
        return result;
    }

    public Task SendAsync(string verb, string key, Func<CancellationToken, Task> send, CancellationToken cancellationToken) =>
        RetryAsync(verb, key, limits.SilenceTimeout, timer => send(timer.Token), cancellationToken);

    public Task WriteAsync(
        string key, ReadOnlyMemory<byte> content, Func<UploadBody, CancellationToken, Task> send, CancellationToken cancellationToken) =>
        RetryAsync("write", key, limits.SilenceTimeout, timer => send(new(content, () => Restart(timer)), timer.Token), cancellationToken);

    public Task CommitAsync(string key, IMultipartUpload upload, CancellationToken cancellationToken) =>
        RetryAsync("commit", key, limits.SilenceTimeout * CommitTimeoutFactor, timer => upload.CommitAsync(timer.Token), cancellationToken);

    /// <summary>
    /// Makes one short attempt to abort an upload. Never throws, so that the original failure is neither hidden nor delayed.
    /// </summary>
    public async Task TryAbortAsync(string key, IMultipartUpload upload)
    {
        using var timer = new CancellationTokenSource(AbortTimeout);
        try
        {
            await upload.AbortAsync(timer.Token);
        }
        catch (Exception exception)
        {
            logger.LogWarning("Failed to abort the upload of {Key}; its parts will be removed later: {Error}", key, Describe(exception));
        }
    }

    private async Task RetryAsync(
        string verb, string key, TimeSpan timeout, Func<CancellationTokenSource, Task> send, CancellationToken cancellationToken)
    {
        var startedAt = Stopwatch.GetTimestamp();
        TimeSpan? deadline = null;
        for (var failures = 0; ; failures++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            using var timer = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            timer.CancelAfter(timeout);
            try
            {
                await send(timer);
                return;
            }
            catch (Exception exception) when (Classify(exception) is { } reason)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var uri = $"{provider.Uri}/{key}{(provider.Endpoint is { } endpoint ? $" at {endpoint}" : "")}";
                if (reason == StoreFailure.ObjectMissing && verb == "list")
                {
                    // The store has taken the bucket's name for that of an object.
                    throw new ObjectStoreException(
                        StoreFailure.InvalidSettings, $"cannot list {uri}; remove the bucket from the endpoint's URL", exception);
                }

                var timedOut = reason == StoreFailure.Unavailable && timer.IsCancellationRequested;
                var problem = timedOut ? $"the store did not respond for {timeout.TotalSeconds:0.#} s" : Describe(exception);
                var delay = Backoff.GetRandomDelay(failures);
                var isPermanent = reason != StoreFailure.Unavailable || exception is ObjectStoreException;

                // If the first attempt ran for a long time, the time that it spent making progress does not count against the retry period.
                var elapsed = Stopwatch.GetElapsedTime(startedAt);
                deadline ??= limits.RetryPeriod + (elapsed > limits.SilenceTimeout ? elapsed - limits.SilenceTimeout : TimeSpan.Zero);
                if (isPermanent || elapsed + delay > deadline)
                    throw new ObjectStoreException(reason, $"cannot {verb} {uri}: {problem}{GetRemedy(reason, exception)}", exception);

                logger.LogWarning("Failed to {Verb} {Uri}; retrying in {Delay:0.0} s: {Error}", verb, uri, delay.TotalSeconds, problem);
                await Task.Delay(delay, cancellationToken);
            }
        }
    }

    private void Restart(CancellationTokenSource timer)
    {
        try
        {
            timer.CancelAfter(limits.SilenceTimeout);
        }
        catch (ObjectDisposedException)
        {
            // The HTTP client can continue to read the body after an early response has ended the attempt.
        }
    }

    private StoreFailure? Classify(Exception exception) => exception switch
    {
        ObjectStoreException known => known.Reason,
        _ when exception.GetBaseException() is AuthenticationException => StoreFailure.InvalidSettings,
        _ when provider.Classify(exception) is { } reason => reason,
        HttpRequestException or IOException or SocketException or OperationCanceledException or TimeoutException =>
            StoreFailure.Unavailable,

        // The SDKs throw these exceptions when they parse a malformed response header.
        FormatException or OverflowException or ArgumentOutOfRangeException => StoreFailure.Unavailable,
        _ => null,
    };

    /// <summary>Returns one short line, because the text comes from the store and ends up in the status of a resource.</summary>
    private static string Describe(Exception exception)
    {
        var cause = exception.GetBaseException();
        var message = cause is AuthenticationException or SocketException or IOException ? cause.Message : exception.Message;
        var first = string.Concat(message.TakeWhile(static character => !char.IsControl(character)).Take(DetailLengthMax));

        // The AWS SDK lists one cause for each source of credentials after such a line.
        var text = first.TrimEnd().EndsWith(':')
            ? string.Join(' ', message.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
            : first;
        return string.Concat(text.Where(static character => !char.IsControl(character)).Take(CausesLengthMax)).TrimEnd('.');
    }

    private static string GetRemedy(StoreFailure reason, Exception exception) => reason switch
    {
        _ when exception.GetBaseException() is AuthenticationException => "; check that the endpoint serves HTTPS, and check its CA",
        StoreFailure.AccessDenied => "; check the credentials and their permissions",
        StoreFailure.BucketMissing => "; create it, or correct its name",
        StoreFailure.ClockSkew => "; synchronize the clocks of the node and the store",
        StoreFailure.ColdStorage => "; it is in cold storage, so retrieve the objects in its folder with `aws s3api restore-object` or "
            + "`az storage blob set-tier`, and try again when that has finished",
        StoreFailure.Full => "; free space or raise the quota",
        StoreFailure.InvalidSettings => "; check the settings of the store",
        _ => "",
    };
}
