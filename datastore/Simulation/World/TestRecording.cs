// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.IO.Compression;
using System.Text.Json;
using Raft.Consensus;

namespace Raft.World;

/// <summary>
/// Records the last steps of a test that calls the consensus core directly. Such a test cannot be replayed from a script, so its lab link
/// embeds the recorded states. <c>datastore/Simulation/Lab/Page/recording.js</c> reads the link.
/// </summary>
internal sealed class TestRecording
{
    private const int StepsMax = 60;

    /// <summary>The playback duration of each step. It is fixed because the recorded tests have no clock.</summary>
    private const int StepMs = 100;

    private readonly SortedDictionary<MemberId, (Func<ConsensusModule?> Core, CoreDisk Disk)> _members = [];
    private readonly Queue<ReadOnlyMemory<byte>> _frames = new();
    private int _steps;

    public IEnumerable<(MemberId From, MemberId To)> Cut { get; set; } = [];

    /// <summary>Includes a member in all later steps. Its core is null while it is stopped.</summary>
    public void AddMember(MemberId id, Func<ConsensusModule?> core, CoreDisk disk) => _members[id] = (core, disk);

    /// <summary>Records the current state and a message that is about to be delivered or lost.</summary>
    public void AddStep(Message message, bool isDelivered) =>
        AddFrame([new Flight(_steps, message, _steps * StepMs) { ArrivesAt = (_steps + 1) * StepMs, IsLost = !isDelivered }]);

    /// <summary>Records the final state and returns the URL fragment of the lab link.</summary>
    public string Finish(string test, string failure)
    {
        AddFrame([]);
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.SmallestSize))
        using (var json = new Utf8JsonWriter(gzip))
        {
            json.WriteStartObject();
            json.WriteString("test", test);
            json.WriteString("failure", failure);
            json.WriteStartArray("frames");
            foreach (var frame in _frames)
                json.WriteRawValue(frame.Span);
            json.WriteEndArray();
            json.WriteEndObject();
        }

        return $"recording={Convert.ToBase64String(packed.ToArray())}";
    }

    private void AddFrame(Flight[] flights)
    {
        var at = _steps++ * StepMs;
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteNumber("at", at);
            json.WriteStartArray("members");
            foreach (var (id, (getCore, disk)) in _members)
            {
                var core = getCore();
                var timerStart = at - ((core?.State.ElectionElapsed ?? 0) * Cluster.TickMs);
                LabFrames.WriteMember(json, id, core, disk, core?.State.Configuration ?? disk.BaseConfiguration, timerStart);
            }

            json.WriteEndArray();
            LabFrames.WriteNetwork(json, flights, Cut);
            json.WriteEndObject();
        }

        _frames.Enqueue(buffer.WrittenMemory);
        if (_frames.Count > StepsMax)
            _frames.Dequeue();
    }
}
