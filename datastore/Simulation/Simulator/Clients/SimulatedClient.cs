// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Simulation.Members;
using Raft.World;

namespace Raft.Simulation.Clients;

/// <summary>
/// A client that sends its requests sequentially to one member, which may be a follower. After a failure, it connects to another member.
/// </summary>
internal sealed class SimulatedClient(ClusterUnderTest cluster, ClientHistory history, int number, bool hasSession, SeededRandom random)
{
    private const int Keys = 4;
    private const int AttemptsMax = 8;
    private const int RequestsAfterRecovery = 10;
    private const int StickyReadChance = 9_000;

    private readonly Dictionary<string, long> _modRevisions = [];
    private readonly ClientSession _session = new();
    private readonly ClientConnection _connection = new(cluster, random, isSticky: random.Chance(cluster.Settings.StickyChance));
    private int _lastValue;
    private int _servedAfterRecovery;

    /// <summary>Whether enough requests have succeeded during recovery.</summary>
    public bool IsDone => _servedAfterRecovery >= RequestsAfterRecovery;

    public void Begin() => cluster.Scheduler.Schedule(random.Between(0, 500), Send);

    private void Send()
    {
        if (IsDone)
            return;
        if (hasSession && !_session.IsOpen)
        {
            OpenSession();
            return;
        }

        var request = Draw();
        Try(new Attempt(request, history.Invoke(number, request, cluster.Scheduler.Now), cluster.Checker.KnownRevision)
        {
            Stamp = request.IsWrite && _session.IsOpen ? _session.Next() : null,
        });
    }

    private void OpenSession()
    {
        var command = new Command { OpenSession = new OpenSessionRequest { TtlMs = random.Between(5_000, 60_000) } };
        _connection.Call(
            node => node.ProposeAsync(command),
            result =>
            {
                cluster.Trace.Note(_connection.Member?.Id, $"client {number}: session: {result.Error?.Message ?? "opened"}");
                if (result.Response is OpenSessionResponse opened)
                    _session.Open(opened.Session);
                SendNext();
            },
            (_, reason) =>
            {
                cluster.Trace.Note(_connection.Member?.Id, $"client {number}: session: {reason}");
                _connection.Disconnect();
                SendNext();
            });
    }

    private void Try(Attempt attempt) => _connection.Call(
        node => SendAsync(node, attempt),
        result => OnResponse(attempt, result),
        (isDefinite, reason) => OnFailure(attempt, isDefinite, reason));

    private static async Task<CommandResult> SendAsync(Node.Node node, Attempt attempt)
    {
        var request = attempt.Request;
        if (request.IsWrite)
        {
            var command = request.ToCommand();
            command.Session = attempt.Stamp;
            return await node.ProposeAsync(command).ConfigureAwait(false);
        }

        if (request.Kind == RequestKind.Read)
            await node.ReadBarrierAsync().ConfigureAwait(false);
        using var view = node.Store.OpenView();
        return view.Range(request.ToRange()).ToCommandResult();
    }

    private void OnResponse(Attempt attempt, CommandResult result)
    {
        if (result.Error is { } error)
        {
            OnRejected(attempt, error);
            return;
        }

        var request = attempt.Request;
        var revision = RevisionOf(result.Response!);
        cluster.Trace.Note(_connection.Member?.Id, $"client {number}: {request} at revision {revision}");
        history.Return(attempt.Operation, result.Response!, cluster.Scheduler.Now);
        Learn(request.Key, result.Response!, revision);
        if (request.Kind != RequestKind.SerializableRead)
            cluster.Checker.CheckResponse($"{request} of client {number}", attempt.KnownBefore, revision, _connection.Member?.Id);
        if (cluster.IsHealing)
            _servedAfterRecovery++;
        SendNext();
    }

    /// <summary>Handles a rejection by the state machine. The request is not retried.</summary>
    private void OnRejected(Attempt attempt, StoreError error)
    {
        cluster.Trace.Note(_connection.Member?.Id, $"client {number}: {attempt.Request}: {error.Message}");
        if (error == StoreError.SessionNotFound)
            _session.Close();
        if (!attempt.IsRetry || !ClientSession.IsOutcomeUnknown(error))
            history.Discard(attempt.Operation);
        SendNext();
    }

    /// <summary>
    /// Handles a failed attempt. A client with a session retries with the same sequence number; a client without a session gives up.
    /// </summary>
    private void OnFailure(Attempt attempt, bool isDefinite, string reason)
    {
        cluster.Trace.Note(_connection.Member?.Id, $"client {number}: {attempt.Request}: {reason}");
        _connection.Disconnect();
        if (attempt.Stamp is not null && attempt.Number < AttemptsMax)
            cluster.Scheduler.Schedule(random.Between(1, cluster.Settings.ThinkMilliseconds), () => Try(attempt.Retry(isDefinite)));
        else
            GiveUp(attempt, isDefinite);
    }

    private void GiveUp(Attempt attempt, bool isDefinite)
    {
        if (isDefinite && !attempt.IsRetry)
            history.Discard(attempt.Operation);
        SendNext();
    }

    private void SendNext() => cluster.Scheduler.Schedule(random.Between(1, cluster.Settings.ThinkMilliseconds), Send);

    private ClientRequest Draw()
    {
        var key = $"k{random.Below(Keys)}";
        return random.Chance(_connection.IsSticky ? StickyReadChance : cluster.Settings.ReadChance)
            ? new ClientRequest { Kind = RequestKind.Read, Key = key }
            : random.Below(100) switch
            {
                < 50 => new ClientRequest { Kind = RequestKind.Put, Key = key, Value = NextValue() },
                < 60 => new ClientRequest { Kind = RequestKind.Delete, Key = key },
                < 80 => new ClientRequest
                {
                    Kind = RequestKind.CompareAndSwap,
                    Key = key,
                    Value = NextValue(),
                    Revision = _modRevisions.GetValueOrDefault(key),
                },
                < 85 => new ClientRequest
                {
                    Kind = RequestKind.Compact,
                    Key = "",
                    Revision = Math.Max(1, cluster.Checker.KnownRevision - random.Below(20)),
                },
                _ => new ClientRequest { Kind = RequestKind.SerializableRead, Key = key },
            };
    }

    private string NextValue() => $"{number}.{++_lastValue}";

    private void Learn(string key, IMessage response, long revision)
    {
        switch (response)
        {
            case PutResponse or TxnResponse { Succeeded: true }:
                _modRevisions[key] = revision;
                break;
            case RangeResponse range:
                _modRevisions[key] = range.Kvs.Count > 0 ? range.Kvs[0].ModRevision : 0;
                break;
            case DeleteRangeResponse:
                _modRevisions[key] = 0;
                break;
        }
    }

    private static long RevisionOf(IMessage response) => response switch
    {
        PutResponse put => put.Header.Revision,
        DeleteRangeResponse delete => delete.Header.Revision,
        TxnResponse txn => txn.Header.Revision,
        CompactionResponse compact => compact.Header.Revision,
        RangeResponse range => range.Header.Revision,
        _ => throw new InvalidOperationException($"{response.Descriptor.Name} has no revision."),
    };

    /// <summary>An attempt to send a request.</summary>
    /// <param name="Operation">The operation number in the history.</param>
    /// <param name="KnownBefore">The latest revision that any client knew when the request was created.</param>
    private sealed record Attempt(ClientRequest Request, long? Operation, long KnownBefore)
    {
        public SessionStamp? Stamp { get; init; }

        public int Number { get; private init; } = 1;

        /// <summary>Whether an earlier attempt may have been executed.</summary>
        public bool IsRetry { get; private init; }

        public Attempt Retry(bool isDefinite) => this with { Number = Number + 1, IsRetry = IsRetry || !isDefinite };
    }
}
