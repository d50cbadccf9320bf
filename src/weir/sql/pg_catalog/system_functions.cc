#include "weir/sql/pg_catalog/system_functions.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>

#include "weir/base/assert.h"
#include "weir/base/crc32c.h"
#include "weir/base/split.h"
#include "weir/columnar/functions/function.h"
#include "weir/columnar/keywords.h"
#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/function_tables.h"

namespace weir::sql {
namespace {

// PostgreSQL's rows. A new function needs no entry here.
// A name, then each overload as oid:result(arguments). Suffixes: 'a' aggregate, 'w' window function, 's' stable, 'v' volatile,
// '?' not strict, '*' set-returning, '+' variadic.
constexpr std::string_view kFunctionList = R"(
abs 1394:float4(float4) 1395:float8(float8) 1396:int8(int8) 1397:int4(int4) 1398:int2(int2) 1705:numeric(numeric) acldefault
3943:_aclitem(char,oid) aclexplode 1689:record(_aclitem)s* aclitemin 1031:aclitem(cstring)s aclitemout 1032:cstring(aclitem)s age
1181:int4(xid)s 1199:interval(timestamptz,timestamptz) 1386:interval(timestamptz)s 2058:interval(timestamp,timestamp)
2059:interval(timestamp)s any_in 2294:any(cstring) any_out 2295:cstring(any) anyarray_in 2296:anyarray(cstring) anyarray_out
2297:cstring(anyarray)s anyarray_recv 2502:anyarray(internal)s anyarray_send 2503:bytea(anyarray)s anycompatible_in
5086:anycompatible(cstring) anycompatible_out 5087:cstring(anycompatible) anycompatiblearray_in 5088:anycompatiblearray(cstring)
anycompatiblearray_out 5089:cstring(anycompatiblearray)s anycompatiblearray_recv 5090:anycompatiblearray(internal)s
anycompatiblearray_send 5091:bytea(anycompatiblearray)s anycompatiblemultirange_in 4226:anycompatiblemultirange(cstring,oid,int4)s
anycompatiblemultirange_out 4227:cstring(anycompatiblemultirange)s anycompatiblenonarray_in 5092:anycompatiblenonarray(cstring)
anycompatiblenonarray_out 5093:cstring(anycompatiblenonarray) anycompatiblerange_in 5094:anycompatiblerange(cstring,oid,int4)s
anycompatiblerange_out 5095:cstring(anycompatiblerange)s anyelement_in 2312:anyelement(cstring) anyelement_out
2313:cstring(anyelement) anyenum_in 3504:anyenum(cstring) anyenum_out 3505:cstring(anyenum)s anymultirange_in
4229:anymultirange(cstring,oid,int4)s anymultirange_out 4230:cstring(anymultirange)s anynonarray_in 2777:anynonarray(cstring)
anynonarray_out 2778:cstring(anynonarray) anyrange_in 3832:anyrange(cstring,oid,int4)s anyrange_out 3833:cstring(anyrange)s
array_agg 2335:anyarray(anynonarray)a? 4053:anyarray(anyarray)a? array_append
378:anycompatiblearray(anycompatiblearray,anycompatible)? array_cat 383:anycompatiblearray(anycompatiblearray,anycompatiblearray)?
array_in 750:anyarray(cstring,oid,int4)s array_length 2176:int4(anyarray,int4) array_lower 2091:int4(anyarray,int4) array_ndims
748:int4(anyarray) array_out 751:cstring(anyarray)s array_position 3277:int4(anycompatiblearray,anycompatible)?
3278:int4(anycompatiblearray,anycompatible,int4)? array_prepend 379:anycompatiblearray(anycompatible,anycompatiblearray)?
array_recv 2400:anyarray(internal,oid,int4)s array_remove 3167:anycompatiblearray(anycompatiblearray,anycompatible)? array_send
2401:bytea(anyarray)s array_subscript_handler 6179:internal(internal) array_to_json 3153:json(anyarray)s 3154:json(anyarray,bool)s
array_to_string 384:text(anyarray,text,text)s? 395:text(anyarray,text)s array_typanalyze 3816:bool(internal)s array_upper
2092:int4(anyarray,int4) ascii 1620:int4(text) avg 2100:numeric(int8)a? 2101:numeric(int4)a? 2102:numeric(int2)a?
2103:numeric(numeric)a? 2104:float8(float4)a? 2105:float8(float8)a? 2106:interval(interval)a? bit_in 1564:bit(cstring,oid,int4)
bit_out 1565:cstring(bit) bit_recv 2456:bit(internal,oid,int4) bit_send 2457:bytea(bit) bittypmodin 2919:int4(_cstring)
bittypmodout 2920:cstring(int4) bool_and 2517:bool(bool)a? bool_or 2518:bool(bool)a? boolin 1242:bool(cstring) boolout
1243:cstring(bool) boolrecv 2436:bool(internal) boolsend 2437:bytea(bool) box_in 123:box(cstring) box_out 124:cstring(box)
box_recv 2484:box(internal) box_send 2485:bytea(box) bpcharin 1044:bpchar(cstring,oid,int4) bpcharout 1045:cstring(bpchar)
bpcharrecv 2430:bpchar(internal,oid,int4)s bpcharsend 2431:bytea(bpchar)s bpchartypmodin 2913:int4(_cstring) bpchartypmodout
2914:cstring(int4) brin_bloom_summary_in 4596:pg_brin_bloom_summary(cstring) brin_bloom_summary_out
4597:cstring(pg_brin_bloom_summary) brin_bloom_summary_recv 4598:pg_brin_bloom_summary(internal)s brin_bloom_summary_send
4599:bytea(pg_brin_bloom_summary)s brin_minmax_multi_summary_in 4638:pg_brin_minmax_multi_summary(cstring)
brin_minmax_multi_summary_out 4639:cstring(pg_brin_minmax_multi_summary) brin_minmax_multi_summary_recv
4640:pg_brin_minmax_multi_summary(internal)s brin_minmax_multi_summary_send 4641:bytea(pg_brin_minmax_multi_summary)s btrim
884:text(text,text) 885:text(text) 2015:bytea(bytea,bytea) byteain 1244:bytea(cstring) byteaout 31:cstring(bytea) bytearecv
2412:bytea(internal) byteasend 2413:bytea(bytea) cardinality 3179:int4(anyarray) cash_in 886:money(cstring)s cash_out
887:cstring(money)s cash_recv 2492:money(internal) cash_send 2493:bytea(money) ceil 1711:numeric(numeric) 2308:float8(float8)
ceiling 2167:numeric(numeric) 2320:float8(float8) char_length 1372:int4(bpchar) 1381:int4(text) character_length 1367:int4(bpchar)
1369:int4(text) charin 1245:char(cstring) charout 33:cstring(char) charrecv 2434:char(internal) charsend 2435:bytea(char) chr
1621:text(int4) cidin 52:cid(cstring) cidout 53:cstring(cid) cidr_in 1267:cidr(cstring) cidr_out 1427:cstring(cidr) cidr_recv
2498:cidr(internal) cidr_send 2499:bytea(cidr) cidrecv 2442:cid(internal) cidsend 2443:bytea(cid) circle_in 1450:circle(cstring)
circle_out 1451:cstring(circle) circle_recv 2490:circle(internal) circle_send 2491:bytea(circle) clock_timestamp
2649:timestamptz()v col_description 1216:text(oid,int4)s concat 3058:text(any)s?+ concat_ws 3059:text(text,any)s?+ count
2147:int8(any)a? 2803:int8()a? cstring_in 2292:cstring(cstring) cstring_out 2293:cstring(cstring) cstring_recv
2500:cstring(internal)s cstring_send 2501:bytea(cstring)s cume_dist 3104:float8()w? 3990:float8(any)a?+ current_database
861:name()s current_schema 1402:name()s current_schemas 1403:_name(bool)s current_setting 2077:text(text)s 3294:text(text,bool)s
current_user 745:name()s date_bin 6177:timestamp(interval,timestamp,timestamp) 6178:timestamptz(interval,timestamptz,timestamptz)
date_in 1084:date(cstring)s date_out 1085:cstring(date)s date_part 1171:float8(text,timestamptz)s 1172:float8(text,interval)
1273:float8(text,timetz) 1384:float8(text,date) 1385:float8(text,time) 2021:float8(text,timestamp) date_recv 2468:date(internal)
date_send 2469:bytea(date) date_trunc 1217:timestamptz(text,timestamptz)s 1218:interval(text,interval)
1284:timestamptz(text,timestamptz,text)s 2020:timestamp(text,timestamp) dense_rank 3102:int8()w? 3992:int8(any)a?+
event_trigger_in 3594:event_trigger(cstring)? event_trigger_out 3595:cstring(event_trigger) every 2519:bool(bool)a? exp
1347:float8(float8) 1732:numeric(numeric) extract 6199:numeric(text,date) 6200:numeric(text,time) 6201:numeric(text,timetz)
6202:numeric(text,timestamp) 6203:numeric(text,timestamptz)s 6204:numeric(text,interval) fdw_handler_in 3116:fdw_handler(cstring)?
fdw_handler_out 3117:cstring(fdw_handler) first_value 3112:anyelement(anyelement)w float4in 200:float4(cstring) float4out
201:cstring(float4) float4recv 2424:float4(internal) float4send 2425:bytea(float4) float8 235:float8(int2) 311:float8(float4)
316:float8(int4) 482:float8(int8) 1746:float8(numeric) 2580:float8(jsonb) float8in 214:float8(cstring) float8out
215:cstring(float8) float8recv 2426:float8(internal) float8send 2427:bytea(float8) floor 1712:numeric(numeric) 2309:float8(float8)
format 3539:text(text,any)s?+ 3540:text(text)s? format_type 1081:text(oid,int4)s? generate_series
938:timestamp(timestamp,timestamp,interval)* 939:timestamptz(timestamptz,timestamptz,interval)s* 1066:int4(int4,int4,int4)*
1067:int4(int4,int4)* 1068:int8(int8,int8,int8)* 1069:int8(int8,int8)* 3259:numeric(numeric,numeric,numeric)*
3260:numeric(numeric,numeric)* generate_subscripts 1191:int4(anyarray,int4,bool)* 1192:int4(anyarray,int4)* getdatabaseencoding
1039:name()s gtsvectorin 3646:gtsvector(cstring) gtsvectorout 3647:cstring(gtsvector) has_any_column_privilege
3024:bool(name,text,text)s 3025:bool(name,oid,text)s 3026:bool(oid,text,text)s 3027:bool(oid,oid,text)s 3028:bool(text,text)s
3029:bool(oid,text)s has_column_privilege 3012:bool(name,text,text,text)s 3013:bool(name,text,int2,text)s
3014:bool(name,oid,text,text)s 3015:bool(name,oid,int2,text)s 3016:bool(oid,text,text,text)s 3017:bool(oid,text,int2,text)s
3018:bool(oid,oid,text,text)s 3019:bool(oid,oid,int2,text)s 3020:bool(text,text,text)s 3021:bool(text,int2,text)s
3022:bool(oid,text,text)s 3023:bool(oid,int2,text)s has_database_privilege 2250:bool(name,text,text)s 2251:bool(name,oid,text)s
2252:bool(oid,text,text)s 2253:bool(oid,oid,text)s 2254:bool(text,text)s 2255:bool(oid,text)s has_foreign_data_wrapper_privilege
3000:bool(name,text,text)s 3001:bool(name,oid,text)s 3002:bool(oid,text,text)s 3003:bool(oid,oid,text)s 3004:bool(text,text)s
3005:bool(oid,text)s has_function_privilege 2256:bool(name,text,text)s 2257:bool(name,oid,text)s 2258:bool(oid,text,text)s
2259:bool(oid,oid,text)s 2260:bool(text,text)s 2261:bool(oid,text)s has_language_privilege 2262:bool(name,text,text)s
2263:bool(name,oid,text)s 2264:bool(oid,text,text)s 2265:bool(oid,oid,text)s 2266:bool(text,text)s 2267:bool(oid,text)s
has_parameter_privilege 6205:bool(name,text,text)s 6206:bool(oid,text,text)s 6207:bool(text,text)s has_schema_privilege
2268:bool(name,text,text)s 2269:bool(name,oid,text)s 2270:bool(oid,text,text)s 2271:bool(oid,oid,text)s 2272:bool(text,text)s
2273:bool(oid,text)s has_sequence_privilege 2181:bool(name,text,text)s 2182:bool(name,oid,text)s 2183:bool(oid,text,text)s
2184:bool(oid,oid,text)s 2185:bool(text,text)s 2186:bool(oid,text)s has_server_privilege 3006:bool(name,text,text)s
3007:bool(name,oid,text)s 3008:bool(oid,text,text)s 3009:bool(oid,oid,text)s 3010:bool(text,text)s 3011:bool(oid,text)s
has_table_privilege 1922:bool(name,text,text)s 1923:bool(name,oid,text)s 1924:bool(oid,text,text)s 1925:bool(oid,oid,text)s
1926:bool(text,text)s 1927:bool(oid,text)s has_tablespace_privilege 2390:bool(name,text,text)s 2391:bool(name,oid,text)s
2392:bool(oid,text,text)s 2393:bool(oid,oid,text)s 2394:bool(text,text)s 2395:bool(oid,text)s has_type_privilege
3138:bool(name,text,text)s 3139:bool(name,oid,text)s 3140:bool(oid,text,text)s 3141:bool(oid,oid,text)s 3142:bool(text,text)s
3143:bool(oid,text)s index_am_handler_in 326:index_am_handler(cstring)? index_am_handler_out 327:cstring(index_am_handler)
inet_client_addr 2196:inet()s? inet_client_port 2197:int4()s? inet_in 910:inet(cstring) inet_out 911:cstring(inet) inet_recv
2496:inet(internal) inet_send 2497:bytea(inet) inet_server_addr 2198:inet()s? inet_server_port 2199:int4()s? initcap
872:text(text) int2 237:int2(float8) 238:int2(float4) 314:int2(int4) 714:int2(int8) 1783:int2(numeric) 3450:int2(jsonb) int2in
38:int2(cstring) int2out 39:cstring(int2) int2recv 2404:int2(internal) int2send 2405:bytea(int2) int2vectorin
40:int2vector(cstring) int2vectorout 41:cstring(int2vector) int2vectorrecv 2410:int2vector(internal) int2vectorsend
2411:bytea(int2vector) int4 77:int4(char) 313:int4(int2) 317:int4(float8) 319:int4(float4) 480:int4(int8) 1684:int4(bit)
1744:int4(numeric) 2558:int4(bool) 3451:int4(jsonb) int4in 42:int4(cstring) int4out 43:cstring(int4) int4recv 2406:int4(internal)
int4send 2407:bytea(int4) int8 481:int8(int4) 483:int8(float8) 653:int8(float4) 754:int8(int2) 1288:int8(oid) 1779:int8(numeric)
2076:int8(bit) 3452:int8(jsonb) int8in 460:int8(cstring) int8out 461:cstring(int8) int8recv 2408:int8(internal) int8send
2409:bytea(int8) internal_in 2304:internal(cstring)? internal_out 2305:cstring(internal) interval_in
1160:interval(cstring,oid,int4)s interval_out 1161:cstring(interval)s interval_recv 2478:interval(internal,oid,int4) interval_send
2479:bytea(interval) intervaltypmodin 2903:int4(_cstring) intervaltypmodout 2904:cstring(int4) json_agg 3175:json(anyelement)as?
json_array_elements 3955:json(json)* json_array_elements_text 3969:text(json)* json_array_length 3956:int4(json) json_build_array
3198:json(any)s?+ 3199:json()s? json_build_object 3200:json(any)s?+ 3201:json()s? json_in 321:json(cstring) json_object_agg
3197:json(any,any)as? json_object_keys 3957:text(json)* json_out 322:cstring(json) json_recv 323:json(internal) json_send
324:bytea(json) json_typeof 3968:text(json) jsonb_agg 3267:jsonb(anyelement)as? jsonb_array_elements 3219:jsonb(jsonb)*
jsonb_array_elements_text 3465:text(jsonb)* jsonb_array_length 3207:int4(jsonb) jsonb_build_array 3271:jsonb(any)s?+
3272:jsonb()s? jsonb_build_object 3273:jsonb(any)s?+ 3274:jsonb()s? jsonb_in 3806:jsonb(cstring) jsonb_object_agg
3270:jsonb(any,any)a? jsonb_object_keys 3931:text(jsonb)* jsonb_out 3804:cstring(jsonb) jsonb_recv 3805:jsonb(internal) jsonb_send
3803:bytea(jsonb) jsonb_subscript_handler 6098:internal(internal) jsonb_typeof 3210:text(jsonb) jsonpath_in 4001:jsonpath(cstring)
jsonpath_out 4003:cstring(jsonpath) jsonpath_recv 4002:jsonpath(internal) jsonpath_send 4004:bytea(jsonpath) lag
3106:anyelement(anyelement)w 3107:anyelement(anyelement,int4)w 3108:anycompatible(anycompatible,int4,anycompatible)w
language_handler_in 2302:language_handler(cstring)? language_handler_out 2303:cstring(language_handler) last_value
3113:anyelement(anyelement)w lead 3109:anyelement(anyelement)w 3110:anyelement(anyelement,int4)w
3111:anycompatible(anycompatible,int4,anycompatible)w left 3060:text(text,int4) length 1317:int4(text) 1318:int4(bpchar)
1530:float8(lseg) 1531:float8(path) 1681:int4(bit) 1713:int4(bytea,name)s 2010:int4(bytea) 3711:int4(tsvector) like_escape
1637:text(text,text) 2009:bytea(bytea,bytea) line_in 1490:line(cstring) line_out 1491:cstring(line) line_recv 2488:line(internal)
line_send 2489:bytea(line) ln 1341:float8(float8) 1734:numeric(numeric) log 1340:float8(float8) 1736:numeric(numeric,numeric)
1741:numeric(numeric) log10 1194:float8(float8) 1481:numeric(numeric) lower 870:text(text) 3848:anyelement(anyrange)
4235:anyelement(anymultirange) lpad 873:text(text,int4,text) 879:text(text,int4) lseg_in 119:lseg(cstring) lseg_out
120:cstring(lseg) lseg_recv 2480:lseg(internal) lseg_send 2481:bytea(lseg) ltrim 875:text(text,text) 881:text(text)
6195:bytea(bytea,bytea) macaddr8_in 4110:macaddr8(cstring) macaddr8_out 4111:cstring(macaddr8) macaddr8_recv
3446:macaddr8(internal) macaddr8_send 3447:bytea(macaddr8) macaddr_in 436:macaddr(cstring) macaddr_out 437:cstring(macaddr)
macaddr_recv 2494:macaddr(internal) macaddr_send 2495:bytea(macaddr) make_date 3846:date(int4,int4,int4) max
2050:anyarray(anyarray)a? 2115:int8(int8)a? 2116:int4(int4)a? 2117:int2(int2)a? 2118:oid(oid)a? 2119:float4(float4)a?
2120:float8(float8)a? 2122:date(date)a? 2123:time(time)a? 2124:timetz(timetz)a? 2125:money(money)a? 2126:timestamp(timestamp)a?
2127:timestamptz(timestamptz)a? 2128:interval(interval)a? 2129:text(text)a? 2130:numeric(numeric)a? 2244:bpchar(bpchar)a?
2797:tid(tid)a? 3526:anyenum(anyenum)a? 3564:inet(inet)a? 4189:pg_lsn(pg_lsn)a? 5099:xid8(xid8)a? md5 2311:text(text)
2321:text(bytea) min 2051:anyarray(anyarray)a? 2131:int8(int8)a? 2132:int4(int4)a? 2133:int2(int2)a? 2134:oid(oid)a?
2135:float4(float4)a? 2136:float8(float8)a? 2138:date(date)a? 2139:time(time)a? 2140:timetz(timetz)a? 2141:money(money)a?
2142:timestamp(timestamp)a? 2143:timestamptz(timestamptz)a? 2144:interval(interval)a? 2145:text(text)a? 2146:numeric(numeric)a?
2245:bpchar(bpchar)a? 2798:tid(tid)a? 3527:anyenum(anyenum)a? 3565:inet(inet)a? 4190:pg_lsn(pg_lsn)a? 5100:xid8(xid8)a? mod
940:int2(int2,int2) 941:int4(int4,int4) 947:int8(int8,int8) 1728:numeric(numeric,numeric) mode 3984:anyelement(anyelement)a?
multirange_in 4231:anymultirange(cstring,oid,int4)s multirange_out 4232:cstring(anymultirange)s multirange_recv
4233:anymultirange(internal,oid,int4)s multirange_send 4234:bytea(anymultirange)s multirange_typanalyze 4242:bool(internal)s
namein 34:name(cstring) nameout 35:cstring(name) namerecv 2422:name(internal)s namesend 2423:bytea(name)s now 1299:timestamptz()s
nth_value 3114:anyelement(anyelement,int4)w ntile 3105:int4(int4)w numeric 1703:numeric(numeric,int4) 1740:numeric(int4)
1742:numeric(float4) 1743:numeric(float8) 1781:numeric(int8) 1782:numeric(int2) 3449:numeric(jsonb) 3823:numeric(money)s
numeric_in 1701:numeric(cstring,oid,int4) numeric_out 1702:cstring(numeric) numeric_recv 2460:numeric(internal,oid,int4)
numeric_send 2461:bytea(numeric) numerictypmodin 2917:int4(_cstring) numerictypmodout 2918:cstring(int4) obj_description
1215:text(oid,name)s 1348:text(oid)s octet_length 720:int4(bytea) 1374:int4(text) 1375:int4(bpchar) 1682:int4(bit) oidin
1798:oid(cstring) oidout 1799:cstring(oid) oidrecv 2418:oid(internal) oidsend 2419:bytea(oid) oidvectorin 54:oidvector(cstring)
oidvectorout 55:cstring(oidvector) oidvectorrecv 2420:oidvector(internal) oidvectorsend 2421:bytea(oidvector) parse_ident
1268:_text(text,bool) path_in 121:path(cstring) path_out 122:cstring(path) path_recv 2482:path(internal) path_send
2483:bytea(path) percent_rank 3103:float8()w? 3988:float8(any)a?+ percentile_cont 3974:float8(float8,float8)a?
3976:interval(float8,interval)a? 3980:_float8(_float8,float8)a? 3982:_interval(_float8,interval)a? percentile_disc
3972:anyelement(float8,anyelement)a? 3978:anyarray(_float8,anyelement)a? pg_advisory_unlock_all 2892:void()v pg_backend_pid
2026:int4()s pg_blocking_pids 2561:_int4(int4)v pg_cancel_backend 2171:bool(int4)v pg_char_to_encoding 1264:int4(name)s
pg_client_encoding 810:name()s pg_collation_for 3162:text(any)s? pg_collation_is_visible 3815:bool(oid)s pg_column_is_updatable
3843:bool(regclass,int2,bool)s pg_conf_load_time 2034:timestamptz()s pg_conversion_is_visible 2093:bool(oid)s pg_current_wal_lsn
2849:pg_lsn()v pg_current_xact_id 5059:xid8()s pg_current_xact_id_if_assigned 5060:xid8()s pg_database_size 2168:int8(name)v
2324:int8(oid)v pg_ddl_command_in 86:pg_ddl_command(cstring) pg_ddl_command_out 87:cstring(pg_ddl_command) pg_ddl_command_recv
88:pg_ddl_command(internal) pg_ddl_command_send 90:bytea(pg_ddl_command) pg_dependencies_in 3404:pg_dependencies(cstring)
pg_dependencies_out 3405:cstring(pg_dependencies) pg_dependencies_recv 3406:pg_dependencies(internal)s pg_dependencies_send
3407:bytea(pg_dependencies)s pg_describe_object 3537:text(oid,oid,int4)s pg_encoding_to_char 1597:name(int4)s
pg_function_is_visible 2081:bool(oid)s pg_get_constraintdef 1387:text(oid)s 2508:text(oid,bool)s pg_get_expr
1716:text(pg_node_tree,oid)s 2509:text(pg_node_tree,oid,bool)s pg_get_function_arg_default 3808:text(oid,int4)s
pg_get_function_arguments 2162:text(oid)s pg_get_function_identity_arguments 2232:text(oid)s pg_get_function_result
2165:text(oid)s pg_get_function_sqlbody 6197:text(oid)s pg_get_functiondef 2098:text(oid)s pg_get_indexdef 1643:text(oid)s
2507:text(oid,int4,bool)s pg_get_keywords 1686:record()s* pg_get_partition_constraintdef 3408:text(oid)s pg_get_partkeydef
3352:text(oid)s pg_get_ruledef 1573:text(oid)s 2504:text(oid,bool)s pg_get_serial_sequence 1665:text(text,text)s
pg_get_statisticsobjdef 3415:text(oid)s pg_get_statisticsobjdef_columns 6174:text(oid)s pg_get_triggerdef 1662:text(oid)s
2730:text(oid,bool)s pg_get_userbyid 1642:name(oid)s pg_get_viewdef 1640:text(text)s 1641:text(oid)s 2505:text(text,bool)s
2506:text(oid,bool)s 3159:text(oid,int4)s pg_has_role 2705:bool(name,name,text)s 2706:bool(name,oid,text)s
2707:bool(oid,name,text)s 2708:bool(oid,oid,text)s 2709:bool(name,text)s 2710:bool(oid,text)s pg_identify_object
3839:record(oid,oid,int4)s pg_indexes_size 2998:int8(regclass)v pg_is_in_recovery 3810:bool()v pg_is_other_temp_schema
2855:bool(oid)s pg_is_wal_replay_paused 3073:bool()v pg_isolation_test_session_is_blocked 3378:bool(int4,_int4)v pg_jit_available
315:bool()v pg_last_wal_receive_lsn 3820:pg_lsn()v pg_last_wal_replay_lsn 3821:pg_lsn()v pg_last_xact_replay_timestamp
3830:timestamptz()v pg_listening_channels 3035:text()s* pg_lsn_in 3229:pg_lsn(cstring) pg_lsn_out 3230:cstring(pg_lsn) pg_lsn_recv
3238:pg_lsn(internal) pg_lsn_send 3239:bytea(pg_lsn) pg_mcv_list_in 5018:pg_mcv_list(cstring) pg_mcv_list_out
5019:cstring(pg_mcv_list) pg_mcv_list_recv 5020:pg_mcv_list(internal)s pg_mcv_list_send 5021:bytea(pg_mcv_list)s pg_my_temp_schema
2854:oid()s pg_ndistinct_in 3355:pg_ndistinct(cstring) pg_ndistinct_out 3356:cstring(pg_ndistinct) pg_ndistinct_recv
3357:pg_ndistinct(internal)s pg_ndistinct_send 3358:bytea(pg_ndistinct)s pg_node_tree_in 195:pg_node_tree(cstring)
pg_node_tree_out 196:cstring(pg_node_tree) pg_node_tree_recv 197:pg_node_tree(internal)s pg_node_tree_send
198:bytea(pg_node_tree)s pg_notify 3036:void(text,text)v? pg_opclass_is_visible 2083:bool(oid)s pg_operator_is_visible
2082:bool(oid)s pg_opfamily_is_visible 3829:bool(oid)s pg_options_to_table 2289:record(_text)s* pg_partition_ancestors
3425:regclass(regclass)v* pg_partition_root 3424:regclass(regclass) pg_postmaster_start_time 2560:timestamptz()s
pg_relation_filenode 2999:oid(regclass)s pg_relation_filepath 3034:text(regclass)s pg_relation_is_publishable 6121:bool(regclass)s
pg_relation_is_updatable 3842:int4(regclass,bool)s pg_relation_size 2325:int8(regclass)v 2332:int8(regclass,text)v pg_size_pretty
2288:text(int8) 3166:text(numeric) pg_sleep 2626:void(float8)v pg_snapshot_in 5055:pg_snapshot(cstring) pg_snapshot_out
5056:cstring(pg_snapshot) pg_snapshot_recv 5057:pg_snapshot(internal) pg_snapshot_send 5058:bytea(pg_snapshot)
pg_stat_get_numscans 1928:int8(oid)s pg_stat_get_tuples_returned 1929:int8(oid)s pg_statistics_obj_is_visible 3403:bool(oid)s
pg_table_is_visible 2079:bool(oid)s pg_table_size 2997:int8(regclass)v pg_tablespace_databases 2556:oid(oid)s*
pg_tablespace_location 3778:text(oid)s pg_tablespace_size 2322:int8(oid)v 2323:int8(name)v pg_terminate_backend
2096:bool(int4,int8)v pg_timezone_names 2856:record()s* pg_total_relation_size 2286:int8(regclass)v pg_trigger_depth 3163:int4()s
pg_ts_config_is_visible 3758:bool(oid)s pg_ts_dict_is_visible 3757:bool(oid)s pg_ts_parser_is_visible 3756:bool(oid)s
pg_ts_template_is_visible 3768:bool(oid)s pg_type_is_visible 2080:bool(oid)s pg_typeof 1619:regtype(any)s? point_in
117:point(cstring) point_out 118:cstring(point) point_recv 2428:point(internal) point_send 2429:bytea(point) poly_in
347:polygon(cstring) poly_out 348:cstring(polygon) poly_recv 2486:polygon(internal) poly_send 2487:bytea(polygon) position
849:int4(text,text) 1698:int4(bit,bit) 2014:int4(bytea,bytea) pow 1346:float8(float8,float8) 1738:numeric(numeric,numeric) power
1368:float8(float8,float8) 2169:numeric(numeric,numeric) quote_ident 1282:text(text) quote_literal 1283:text(text)
1285:text(anyelement)s range_in 3834:anyrange(cstring,oid,int4)s range_out 3835:cstring(anyrange)s range_recv
3836:anyrange(internal,oid,int4)s range_send 3837:bytea(anyrange)s range_typanalyze 3916:bool(internal)s rank 3101:int8()w?
3986:int8(any)a?+ raw_array_subscript_handler 6180:internal(internal) record_in 2290:record(cstring,oid,int4)s record_out
2291:cstring(record)s record_recv 2402:record(internal,oid,int4)s record_send 2403:bytea(record)s regclass 1079:regclass(text)s
regclassin 2218:regclass(cstring)s regclassout 2219:cstring(regclass)s regclassrecv 2452:regclass(internal) regclasssend
2453:bytea(regclass) regcollationin 4193:regcollation(cstring)s regcollationout 4194:cstring(regcollation)s regcollationrecv
4196:regcollation(internal) regcollationsend 4197:bytea(regcollation) regconfigin 3736:regconfig(cstring)s regconfigout
3737:cstring(regconfig)s regconfigrecv 3738:regconfig(internal) regconfigsend 3739:bytea(regconfig) regdictionaryin
3771:regdictionary(cstring)s regdictionaryout 3772:cstring(regdictionary)s regdictionaryrecv 3773:regdictionary(internal)
regdictionarysend 3774:bytea(regdictionary) regexp_like 6263:bool(text,text) 6264:bool(text,text,text) regexp_match
3396:_text(text,text) 3397:_text(text,text,text) regexp_replace 2284:text(text,text,text) 2285:text(text,text,text,text)
6251:text(text,text,text,int4,int4,text) 6252:text(text,text,text,int4,int4) 6253:text(text,text,text,int4) regexp_split_to_array
2767:_text(text,text) 2768:_text(text,text,text) regexp_split_to_table 2765:text(text,text)* 2766:text(text,text,text)*
regnamespacein 4084:regnamespace(cstring)s regnamespaceout 4085:cstring(regnamespace)s regnamespacerecv
4087:regnamespace(internal) regnamespacesend 4088:bytea(regnamespace) regoperatorin 2216:regoperator(cstring)s regoperatorout
2217:cstring(regoperator)s regoperatorrecv 2450:regoperator(internal) regoperatorsend 2451:bytea(regoperator) regoperin
2214:regoper(cstring)s regoperout 2215:cstring(regoper)s regoperrecv 2448:regoper(internal) regopersend 2449:bytea(regoper)
regprocedurein 2212:regprocedure(cstring)s regprocedureout 2213:cstring(regprocedure)s regprocedurerecv
2446:regprocedure(internal) regproceduresend 2447:bytea(regprocedure) regprocin 44:regproc(cstring)s regprocout
45:cstring(regproc)s regprocrecv 2444:regproc(internal) regprocsend 2445:bytea(regproc) regrolein 4098:regrole(cstring)s
regroleout 4092:cstring(regrole)s regrolerecv 4094:regrole(internal) regrolesend 4095:bytea(regrole) regtypein
2220:regtype(cstring)s regtypeout 2221:cstring(regtype)s regtyperecv 2454:regtype(internal) regtypesend 2455:bytea(regtype) repeat
1622:text(text,int4) replace 2087:text(text,text,text) reverse 3062:text(text) right 3061:text(text,int4) round
1342:float8(float8) 1707:numeric(numeric,int4) 1708:numeric(numeric) row_number 3100:int8()w? row_security_active 3298:bool(oid)s
3299:bool(text)s rpad 874:text(text,int4,text) 880:text(text,int4) rtrim 876:text(text,text) 882:text(text)
6196:bytea(bytea,bytea) session_user 746:name()s set_config 2078:text(text,text,bool)v? shobj_description 1993:text(oid,name)s
sign 1706:numeric(numeric) 2310:float8(float8) split_part 2088:text(text,text,int4) sqrt 1344:float8(float8) 1730:numeric(numeric)
starts_with 3696:bool(text,text) statement_timestamp 2648:timestamptz()s stddev 2154:numeric(int8)a? 2155:numeric(int4)a?
2156:numeric(int2)a? 2157:float8(float4)a? 2158:float8(float8)a? 2159:numeric(numeric)a? stddev_pop 2724:numeric(int8)a?
2725:numeric(int4)a? 2726:numeric(int2)a? 2727:float8(float4)a? 2728:float8(float8)a? 2729:numeric(numeric)a? stddev_samp
2712:numeric(int8)a? 2713:numeric(int4)a? 2714:numeric(int2)a? 2715:float8(float4)a? 2716:float8(float8)a? 2717:numeric(numeric)a?
string_agg 3538:text(text,text)a? 3545:bytea(bytea,bytea)a? string_to_array 376:_text(text,text,text)? 394:_text(text,text)?
string_to_table 6160:text(text,text)?* 6161:text(text,text,text)?* strpos 868:int4(text,text) substr 877:text(text,int4,int4)
883:text(text,int4) 2085:bytea(bytea,int4,int4) 2086:bytea(bytea,int4) substring 936:text(text,int4,int4) 937:text(text,int4)
1680:bit(bit,int4,int4) 1699:bit(bit,int4) 2012:bytea(bytea,int4,int4) 2013:bytea(bytea,int4) 2073:text(text,text)
2074:text(text,text,text) sum 2107:numeric(int8)a? 2108:int8(int4)a? 2109:int8(int2)a? 2110:float4(float4)a? 2111:float8(float8)a?
2112:money(money)a? 2113:interval(interval)a? 2114:numeric(numeric)a? table_am_handler_in 267:table_am_handler(cstring)?
table_am_handler_out 268:cstring(table_am_handler) text 401:text(bpchar) 406:text(name) 730:text(inet) 946:text(char)
2922:text(xml) 2971:text(bool) textin 46:text(cstring) textout 47:cstring(text) textrecv 2414:text(internal)s textsend
2415:bytea(text)s tidin 48:tid(cstring) tidout 49:cstring(tid) tidrecv 2438:tid(internal) tidsend 2439:bytea(tid) time_in
1143:time(cstring,oid,int4)s time_out 1144:cstring(time) time_recv 2470:time(internal,oid,int4) time_send 2471:bytea(time)
timestamp_in 1312:timestamp(cstring,oid,int4)s timestamp_out 1313:cstring(timestamp)s timestamp_recv
2474:timestamp(internal,oid,int4) timestamp_send 2475:bytea(timestamp) timestamptypmodin 2905:int4(_cstring) timestamptypmodout
2906:cstring(int4) timestamptz_in 1150:timestamptz(cstring,oid,int4)s timestamptz_out 1151:cstring(timestamptz)s timestamptz_recv
2476:timestamptz(internal,oid,int4) timestamptz_send 2477:bytea(timestamptz) timestamptztypmodin 2907:int4(_cstring)
timestamptztypmodout 2908:cstring(int4) timetypmodin 2909:int4(_cstring) timetypmodout 2910:cstring(int4) timetz_in
1350:timetz(cstring,oid,int4)s timetz_out 1351:cstring(timetz) timetz_recv 2472:timetz(internal,oid,int4) timetz_send
2473:bytea(timetz) timetztypmodin 2911:int4(_cstring) timetztypmodout 2912:cstring(int4) to_char 1768:text(interval,text)s
1770:text(timestamptz,text)s 1772:text(numeric,text)s 1773:text(int4,text)s 1774:text(int8,text)s 1775:text(float4,text)s
1776:text(float8,text)s 2049:text(timestamp,text)s to_json 3176:json(anyelement)s to_jsonb 3787:jsonb(anyelement)s to_regclass
3495:regclass(text)s to_regcollation 4195:regcollation(text)s to_regnamespace 4086:regnamespace(text)s to_regoper
3492:regoper(text)s to_regoperator 3476:regoperator(text)s to_regproc 3494:regproc(text)s to_regprocedure 3479:regprocedure(text)s
to_regrole 4093:regrole(text)s to_regtype 3493:regtype(text)s to_timestamp 1158:timestamptz(float8) 1778:timestamptz(text,text)s
transaction_timestamp 2647:timestamptz()s trigger_in 2300:trigger(cstring)? trigger_out 2301:cstring(trigger) trunc
753:macaddr(macaddr) 1343:float8(float8) 1709:numeric(numeric,int4) 1710:numeric(numeric) 4112:macaddr8(macaddr8) ts_typanalyze
3688:bool(internal)s tsm_handler_in 3311:tsm_handler(cstring)? tsm_handler_out 3312:cstring(tsm_handler) tsqueryin
3612:tsquery(cstring) tsqueryout 3613:cstring(tsquery) tsqueryrecv 3641:tsquery(internal) tsquerysend 3640:bytea(tsquery)
tsvectorin 3610:tsvector(cstring) tsvectorout 3611:cstring(tsvector) tsvectorrecv 3639:tsvector(internal) tsvectorsend
3638:bytea(tsvector) txid_current 2943:int8()s txid_current_if_assigned 3348:int8()s txid_snapshot_in 2939:txid_snapshot(cstring)
txid_snapshot_out 2940:cstring(txid_snapshot) txid_snapshot_recv 2941:txid_snapshot(internal) txid_snapshot_send
2942:bytea(txid_snapshot) unknownin 109:unknown(cstring) unknownout 110:cstring(unknown) unknownrecv 2416:unknown(internal)
unknownsend 2417:bytea(unknown) unnest 1293:anyrange(anymultirange)* 2331:anyelement(anyarray)* 3322:record(tsvector)* upper
871:text(text) 3849:anyelement(anyrange) 4236:anyelement(anymultirange) uuid_in 2952:uuid(cstring) uuid_out 2953:cstring(uuid)
uuid_recv 2961:uuid(internal) uuid_send 2962:bytea(uuid) var_pop 2718:numeric(int8)a? 2719:numeric(int4)a? 2720:numeric(int2)a?
2721:float8(float4)a? 2722:float8(float8)a? 2723:numeric(numeric)a? var_samp 2641:numeric(int8)a? 2642:numeric(int4)a?
2643:numeric(int2)a? 2644:float8(float4)a? 2645:float8(float8)a? 2646:numeric(numeric)a? varbit_in 1579:varbit(cstring,oid,int4)
varbit_out 1580:cstring(varbit) varbit_recv 2458:varbit(internal,oid,int4) varbit_send 2459:bytea(varbit) varbittypmodin
2902:int4(_cstring) varbittypmodout 2921:cstring(int4) varcharin 1046:varchar(cstring,oid,int4) varcharout 1047:cstring(varchar)
varcharrecv 2432:varchar(internal,oid,int4)s varcharsend 2433:bytea(varchar)s varchartypmodin 2915:int4(_cstring) varchartypmodout
2916:cstring(int4) variance 2148:numeric(int8)a? 2149:numeric(int4)a? 2150:numeric(int2)a? 2151:float8(float4)a?
2152:float8(float8)a? 2153:numeric(numeric)a? version 89:text()s void_in 2298:void(cstring) void_out 2299:cstring(void) void_recv
3120:void(internal) void_send 3121:bytea(void) xid8in 5070:xid8(cstring) xid8out 5081:cstring(xid8) xid8recv 5082:xid8(internal)
xid8send 5083:bytea(xid8) xidin 50:xid(cstring) xidout 51:cstring(xid) xidrecv 2440:xid(internal) xidsend 2441:bytea(xid) xml_in
2893:xml(cstring)s xml_out 2894:cstring(xml) xml_recv 2898:xml(internal)s xml_send 2899:bytea(xml)s
)";

const SystemType* type_in_list(std::string_view name) {
  const SystemType* const type = system_type(name);
  WEIR_ASSERT(type != nullptr, name);
  return type;
}

SystemFunction function_from(std::string_view name, std::string_view word) {
  const size_t colon = word.find(':');
  const size_t open = word.find('(');
  const size_t close = word.find(')');
  SystemFunction function{
      .oid = 0, .name = name, .arguments = {}, .result = type_in_list(word.substr(colon + 1, open - colon - 1))};
  std::from_chars(word.data(), word.data() + colon, function.oid);
  for (const std::string_view type : nonempty_parts(word.substr(open + 1, close - open - 1), ","))
    function.arguments.push_back(type_in_list(type));
  for (const char trait : word.substr(close + 1)) {
    if (trait == 'a' || trait == 'w') function.kind = trait;
    if (trait == 's' || trait == 'v') function.volatility = trait;
    if (trait == '?') function.is_strict = false;
    if (trait == '*') function.returns_set = true;
    if (trait == '+') function.is_variadic = true;
  }
  return function;
}

std::vector<SystemFunction> functions_from(std::string_view list) {
  std::vector<SystemFunction> functions;
  std::string_view name;
  for (const std::string_view word : nonempty_parts(list, " \n")) {
    if (word.contains('('))
      functions.push_back(function_from(name, word));
    else
      name = word;
  }
  return functions;
}

// The tables also have operators, syntax such as ARRAY and CURRENT_TIMESTAMP, and the last step of json_object_agg().
bool is_public_function(std::string_view name) {
  return !columnar::is_operator(name) && columnar::keyword_category(name) != columnar::KeywordCategory::kReserved &&
         name != "json_object_of_arrays";
}

const SystemType* type_in_signature(columnar::TypeKind kind) {
  if (kind == columnar::TypeKind::kUnknown) return type_in_list("any");
  return kind == columnar::TypeKind::kArray ? type_in_list("anyarray") : system_type(oid_of(columnar::Type{kind}));
}

// The OID is a hash of the signature, so that it stays the same when a release adds functions.
SystemFunction function_from(const columnar::Signature& signature) {
  constexpr int64_t kFirstHashedOid = 16384;  // PostgreSQL's own functions are below it
  SystemFunction function{.oid = 0,
                          .name = signature.name,
                          .arguments = {},
                          .result = type_in_signature(signature.result),
                          .kind = signature.kind,
                          .volatility = signature.volatility,
                          .is_strict = signature.is_strict,
                          .returns_set = signature.returns_set || returns_set(signature.name),
                          .is_variadic = signature.is_variadic};
  for (const columnar::TypeKind kind : signature.arguments) function.arguments.push_back(type_in_signature(kind));
  const std::string text = std::string(function.name) + " " + function.arguments_text();
  function.oid = kFirstHashedOid + crc32c(as_bytes(text)) % (INT32_MAX - kFirstHashedOid);
  return function;
}

// All rows of a name come from `functions`, or else from the first table that has the name.
std::vector<SystemFunction> with_function_tables(std::vector<SystemFunction> functions) {
  std::set<std::string_view> listed;
  std::set<std::string_view> callable;
  for (const auto list_table : kFunctionTables) {
    for (const SystemFunction& function : functions) listed.insert(function.name);
    columnar::Signatures table;
    list_table(table);
    for (const columnar::Signature& signature : table) {
      if (!is_public_function(signature.name)) continue;
      callable.insert(signature.name);
      if (!listed.contains(signature.name)) functions.push_back(function_from(signature));
    }
  }
  for (SystemFunction& function : functions) function.is_callable = callable.contains(function.name);
  std::ranges::sort(functions, {}, [](const SystemFunction& function) { return std::pair(function.name, function.oid); });
  return functions;
}

}  // namespace

std::string SystemFunction::arguments_text() const {
  std::string text;
  for (size_t i = 0; i < arguments.size(); ++i) {
    if (i > 0) text += ", ";
    if (is_variadic && i + 1 == arguments.size()) text += "VARIADIC ";
    text += type_text(arguments[i]->oid, std::nullopt);
  }
  return text;
}

std::span<const SystemFunction> system_functions() {
  static const std::vector<SystemFunction> functions = with_function_tables(functions_from(kFunctionList));
  return functions;
}

const SystemFunction* system_function(int64_t oid) {
  static const std::map<int64_t, const SystemFunction*> by_oid = [] {
    std::map<int64_t, const SystemFunction*> result;
    for (const SystemFunction& function : system_functions()) result.emplace(function.oid, &function);
    return result;
  }();
  const auto found = by_oid.find(oid);
  return found == by_oid.end() ? nullptr : found->second;
}

std::span<const SystemFunction> system_functions(std::string_view name) {
  const auto found = std::ranges::equal_range(system_functions(), name, {}, &SystemFunction::name);
  return {found.begin(), found.end()};
}

}  // namespace weir::sql
