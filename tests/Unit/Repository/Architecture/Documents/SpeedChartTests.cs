// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Reports;

namespace Raft.Architecture.Tests.Documents;

public sealed class SpeedChartTests
{
    private const string Page = """
        | interface | rows | mean lead of raft |
        | --------- | ---: | ----------------: |
        | gRPC      |  156 |                 2 |

        | row    | lead of raft |
        | ------ | -----------: |
        | Hash   |        0.125 |
        | Defrag |         0.50 |

        | request | clients |   through |                lead |
        | ------- | ------: | --------: | ------------------: |
        | renew   |       1 |    leader | 0.25 (0.20 to 0.30) |
        | renew   |       1 | followers |                   1 |

        | measurement        |                    raft |  etcd |
        | ------------------ | ----------------------: | ----: |
        | restart (ms)       |                     268 |  92.4 |
        | puts/s, 64 clients | 9,000 (7,980 to 11,000) | 3,000 |
        """;

    [Fact]
    public void Rates_and_times_become_leads_in_one_direction()
    {
        var leads = Headlines.Read(Page).Select(row => (row.Title, row.Lead));

        Assert.Equal(
            [("puts/s, 64 clients", 3), ("renew, 1 client", 0.25), ("gRPC: mean of 156 cases", 2), ("worst of these (Hash)", 0.125)],
            leads);
    }

    [Fact]
    public void The_chart_shows_the_published_results()
    {
        var page = File.ReadAllText(Path.Combine(SourceTree.Root.FullName, SpeedChart.Page));
        var picture = File.ReadAllText(Path.Combine(SourceTree.Root.FullName, SpeedChart.Picture));

        Assert.Equal(SpeedChart.Draw(page), picture);
    }
}
