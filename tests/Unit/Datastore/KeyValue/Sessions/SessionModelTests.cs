// SPDX-License-Identifier: Apache-2.0

using CsCheck;
using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Sessions;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Tests.Sessions;

/// <summary>
/// Compares sessions with a simple model. The simulated network delays, duplicates and reorders requests, and the model counts how often
/// each request takes effect.
/// </summary>
[Trait("Cases", "scaled")]
public sealed class SessionModelTests
{
    private static readonly SessionLimits Limits = new() { SessionsMax = 4, ResponsesMax = 3, ExpiriesPerCommand = 1 };

    private static readonly Gen<Step[]> Actions =
        Gen.Select(Gen.Int[0, 19], Gen.Int[0, 1000], Gen.Int[0, 4], RandomRequests.Write)
            .Select((kind, pick, number, write) => new Step(kind, pick, number, write)).Array[1, 80];

    [Fact]
    public void Each_request_takes_effect_at_most_once_regardless_of_delays_and_duplicates() =>
        Actions.Seeded().Sample(actions =>
        {
            var (store, model, client) = (new TestStore(Limits), new SessionModel(), new Clients());
            foreach (var step in actions)
            {
                var command = client.Next(step, model.Revision);
                var (expected, actual) = (model.Apply(command), store.Apply(command.Clone()));
                Assert.True(expected == actual, $"{command}\n model: {expected}\n store: {actual}");
                Assert.Equal(model.Revision, store.Revision);
                if (actual.Response is OpenSessionResponse opened)
                    client.Sessions.Add(opened.Session);
                if (step.Pick % 10 == 0)
                    store.Store.Reload();
            }

            Assert.Equal(model.ResponseCount, store.Disk.Content.Count(static entry => entry.Key[0] == KeyLayout.Responses));
        }, iter: RandomCases.Scale(2000));

    [Fact]
    public void The_same_commands_produce_the_same_sessions_on_disk_regardless_of_batching() =>
        Gen.Select(Actions, Gen.Int[2, 9]).Seeded().Sample((actions, batchSize) =>
        {
            var (left, right, client) = (new TestStore(Limits), new TestStore(Limits), new Clients());
            foreach (var batch in actions.Chunk(batchSize))
            {
                var transaction = right.Store.Begin();
                foreach (var step in batch)
                {
                    var command = client.Next(step, left.Revision);
                    var result = left.Apply(command);
                    Assert.Equal(result, transaction.Apply(command.Clone()));
                    if (result.Response is OpenSessionResponse opened)
                        client.Sessions.Add(opened.Session);
                }

                right.Store.Commit(transaction);
            }

            Assert.Equal(left.Disk.Content, right.Disk.Content);
        }, iter: RandomCases.Scale(500));

    private sealed record Step(int Kind, int Pick, int Number, RelativeRequest Write);

    /// <summary>Converts random actions to commands and keeps the commands so that they can be resent.</summary>
    private sealed class Clients
    {
        private readonly List<Command> _sent = [];
        private long _nowUnixMs = 1_700_000_000_000;

        public List<ulong> Sessions { get; } = [];

        public Command Next(Step step, long revision)
        {
            _nowUnixMs += step.Number * 300;
            var session = Sessions.Count > 0 ? Sessions[step.Pick % Sessions.Count] : 5;
            var command = step.Kind switch
            {
                0 or 1 => TestCommands.Command(new OpenSessionRequest { TtlMs = 1000 * (1 + step.Number) }),
                2 when step.Pick % 3 == 0 => TestCommands.Command(new CloseSessionRequest { Session = session }),
                3 => TestCommands.Command(new KeepAliveSessionRequest { Session = session, Acknowledged = (ulong)step.Number }),
                4 => TestCommands.Command(step.Write.At(revision)),
                < 12 when _sent.Count > 0 => _sent[step.Pick % _sent.Count].Clone(),
                _ => AddStamp(step, session, revision),
            };

            // Some commands come from a member whose clock is behind.
            command.TimeUnixMs = _nowUnixMs - (step.Pick % 4 * 200);
            return command;
        }

        private Command AddStamp(Step step, ulong session, long revision)
        {
            var sequence = (ulong)_sent.Count(command => command.Session.Session == session) + 1;
            var command = TestCommands.Command(step.Write.At(revision));
            command.Session = new SessionStamp
            {
                Session = session,
                Sequence = sequence,
                Acknowledged = step.Number == 0 ? 0 : sequence - Math.Min(sequence, (ulong)step.Number),
            };
            _sent.Add(command);
            return command.Clone();
        }
    }

    private sealed class SessionModel
    {
        private readonly ModelStore _store = new();
        private readonly Dictionary<ulong, Session> _sessions = [];
        private readonly HashSet<(ulong, ulong)> _effects = [];
        private long _clock;
        private ulong _lastId;

        public long Revision => _store.Revision;

        /// <summary>The number of stored responses, including those of expired sessions that have not been deleted yet.</summary>
        public int ResponseCount => _sessions.Values.Sum(static session => session.Responses.Count);

        public CommandResult Apply(Command command)
        {
            _clock = Math.Max(_clock, command.TimeUnixMs);
            DeleteFirstExpired();
            return command.OperationCase switch
            {
                Command.OperationOneofCase.OpenSession => Open(command.OpenSession),
                Command.OperationOneofCase.CloseSession => Close(command.CloseSession),
                Command.OperationOneofCase.KeepAliveSession =>
                    Use(command.KeepAliveSession.Session, command.KeepAliveSession.Acknowledged) is { } session
                        ? new(new KeepAliveSessionResponse { TtlMs = session.Ttl }, null)
                        : new(null, StoreError.SessionNotFound),
                _ => command.Session is { } stamp ? ExecuteOnce(stamp, command) : _store.Apply(RequestOf(command)),
            };
        }

        private CommandResult Open(OpenSessionRequest request)
        {
            if (_sessions.Count >= Limits.SessionsMax)
                return new(null, StoreError.TooManySessions);
            _lastId = Math.Max(_lastId + 1, (ulong)_clock << 14);
            var session = new Session { Ttl = request.TtlMs, LastUse = _clock };
            session.IndexedExpiry = session.Expiry;
            _sessions[_lastId] = session;
            return new(new OpenSessionResponse { Session = _lastId, TtlMs = request.TtlMs }, null);
        }

        private CommandResult Close(CloseSessionRequest request)
        {
            _sessions.Remove(request.Session);
            return new(new CloseSessionResponse(), null);
        }

        private CommandResult ExecuteOnce(SessionStamp stamp, Command command)
        {
            if (Use(stamp.Session, stamp.Acknowledged) is not { } session)
                return new(null, StoreError.SessionNotFound);
            if (stamp.Sequence <= session.Acknowledged)
                return new(null, StoreError.SequenceAcknowledged);
            if (session.Responses.TryGetValue(stamp.Sequence, out var first))
                return first;
            if (session.Responses.Count >= Limits.ResponsesMax)
                return new(null, StoreError.TooManyResponses);
            Assert.True(_effects.Add((stamp.Session, stamp.Sequence)), $"{stamp} took effect twice");
            return session.Responses[stamp.Sequence] = _store.Apply(RequestOf(command));
        }

        private Session? Use(ulong id, ulong acknowledged)
        {
            if (!_sessions.TryGetValue(id, out var session) || _clock >= session.Expiry)
                return null;
            session.LastUse = _clock;
            session.Acknowledged = Math.Max(session.Acknowledged, acknowledged);
            foreach (var sequence in session.Responses.Keys.Where(sequence => sequence <= acknowledged).ToList())
                session.Responses.Remove(sequence);
            return session;
        }

        /// <summary>Like the store, deletes at most one session for each command, in the order of the expiry index.</summary>
        private void DeleteFirstExpired()
        {
            if (_sessions.Count == 0)
                return;
            var (id, session) = _sessions.OrderBy(static pair => (pair.Value.IndexedExpiry, pair.Key)).First();
            if (session.IndexedExpiry > _clock)
                return;
            session.IndexedExpiry = session.Expiry;
            if (session.Expiry <= _clock)
                _sessions.Remove(id);
        }

        private static IMessage RequestOf(Command command) => command.OperationCase switch
        {
            Command.OperationOneofCase.Put => command.Put,
            Command.OperationOneofCase.DeleteRange => command.DeleteRange,
            Command.OperationOneofCase.Txn => command.Txn,
            _ => command.Compact,
        };

        private sealed class Session
        {
            public long Ttl { get; init; }

            public long LastUse { get; set; }

            public long IndexedExpiry { get; set; }

            public ulong Acknowledged { get; set; }

            public Dictionary<ulong, CommandResult> Responses { get; } = [];

            public long Expiry => LastUse + Ttl;
        }
    }
}
