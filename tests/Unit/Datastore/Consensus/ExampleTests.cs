// SPDX-License-Identifier: Apache-2.0

using System.Text;

namespace Raft.Consensus.Tests;

/// <summary>Compiles and runs the example in the documentation of <see cref="ConsensusModule"/>.</summary>
public class ExampleTests
{
    [Fact]
    public void A_cluster_with_a_single_member_applies_a_command()
    {
        var applied = new List<string>();
        void Send(IReadOnlyList<Message> messages) => Assert.Empty(messages);
        void Write(HardState? hardState, IReadOnlyList<LogEntry> entries) => Assert.True(hardState is not null || entries.Count > 0);
        void Apply(LogEntry entry) => applied.Add(Encoding.UTF8.GetString(entry.Data.Span));

        var id = new MemberId(1);
        var consensus = new ConsensusModule(
            new ConsensusOptions { Id = id, Random = Random.Shared.Next },
            new RecoveredState(default, EntryId.Zero, [], LogIndex.Zero, new Configuration([id], [])));

        consensus.Campaign();
        Process();
        consensus.Propose("hello"u8.ToArray());
        Process();

        Assert.Equal(["", "hello"], applied);

        void Process()
        {
            while (consensus.HasOutput)
            {
                var output = consensus.TakeOutput();
                Send(output.Messages);
                if (output.PersistSequence > 0)
                {
                    Write(output.HardState, output.Entries);
                    consensus.Persisted(output.PersistSequence);
                }

                foreach (var entry in output.Committed)
                    Apply(entry);
                if (output.Committed is [.., var last])
                    consensus.Applied(last.Id.Index);
            }
        }
    }

    [Fact]
    public void The_documented_example_matches_the_test_code()
    {
        var test = File.ReadAllLines(Repository.Find("tests/Unit/Datastore/Consensus/ExampleTests.cs")).Select(static line => line.Trim());
        var module = File.ReadAllText(Repository.Find("datastore/Consensus/ConsensusModule.cs"));
        var example = module.Split("<code>")[1].Split("</code>")[0].Split('\n')
            .Select(static line => line.Replace("///", "", StringComparison.Ordinal).Split(" // ")[0].Trim())
            .Where(static line => line.Length > 0);

        Assert.All(example, line => Assert.Contains(line, test));
    }
}
